#!/bin/sh
# Written by `denobridge dev`. Starts the provider of the checkout in which Terraform or OpenTofu runs.
# shellcheck disable=SC3065,SC3067
denobridge_start=$(CDPATH='' cd -- "${DENOBRIDGE_PROJECT_DIR:-.}" && pwd -P) || exit
denobridge_dir=${denobridge_start%/}
denobridge_own=

while :; do
  denobridge_marker=$denobridge_dir/.denobridge/dev/NAME

  # Any user can create a marker in a folder such as /tmp.
  if [ -k "$denobridge_dir/" ] && [ ! -O "$denobridge_dir/.denobridge" ]; then break; fi

  if [ -x "$denobridge_marker/terraform-provider-NAME" ]; then
    exec "$denobridge_marker/terraform-provider-NAME" "$@"
  fi
  if [ -d "$denobridge_marker" ] || [ -z "$denobridge_dir" ]; then break; fi

  # A project with its own mirror and no marker gets this launcher if its version is the highest.
  if [ -z "$denobridge_own" ] && [ ! -k "$denobridge_dir/" ]; then
    for denobridge_file in "$denobridge_dir"/terraform.d/plugins/denobridge.invalid/local/NAME/*/*/terraform-provider-NAME_v*; do
      if [ -x "$denobridge_file" ] && grep -qs '^  "live":' "${denobridge_file%/*}/NAME.denobridge.json"; then
        denobridge_own=$denobridge_file
      fi
    done
  fi

  case $denobridge_dir in
    */.terragrunt-cache/* | */.terragrunt-stack/*) ;;
    *) if [ -e "$denobridge_dir/.git" ] || [ -e "$denobridge_dir/.hg" ] || [ -e "$denobridge_dir/.jj" ]; then break; fi ;;
  esac
  denobridge_dir=${denobridge_dir%/*}
done

if [ -x "$denobridge_own" ]; then exec "$denobridge_own" "$@"; fi

# The tools show only the first line of output.
printf '%s %s\n' "The package NAME is not set up for $denobridge_start. Run 'denobridge dev PATH' in this project." \
  "If the tool runs outside the project, set DENOBRIDGE_PROJECT_DIR."
exit 1
