# shellcheck shell=bash
# Copies Zod to the case's Deno cache, so that nothing is downloaded. Each registry has its own folder.
for zod in "$NPM_CACHE"/*/zod; do
  [ -d "$zod" ] || continue
  registry=$DENO_DIR/npm/$(basename "$(dirname "$zod")")
  mkdir -p "$registry"
  cp -R "$zod" "$registry"
done
