# shellcheck shell=bash
# denobridge raises its soft limit of open files, which is 256 on macOS, up to the hard limit.
# needs: deno
cp "$SCRIPTS/rpc.ts" _rpc.ts
cat > limits.ts <<'TS'
import { serve } from "./_rpc.ts";

Deno.writeTextFileSync("limits", Deno.readTextFileSync(`/proc/${Deno.ppid}/limits`));
await serve({ read: () => ({ result: {} }) });
TS

ulimit -Sn 256
ulimit -Hn 1000
quiet denobridge try limits.ts --no-schema --kind datasource --allow-all
awk '/^Max open files/ { print "soft", $4, "hard", $5 }' limits
