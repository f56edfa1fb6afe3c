# shellcheck shell=bash
# Every starter passes `check`, and its printed configuration works, both alone and in a package.
# needs: deno, pulumi, terraform, tofu
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
# shellcheck source=tests/support/zod.sh
. "$SUPPORT/zod.sh"
section() { sed -n "/^Use it from $1/,/^Use it/{s/^  //p}" printed; }
set_up() { quiet bash -ec "$(section "$1" | sed -n 's/^# Set up with: //p')"; }

# use_starters DIR: creates each starter in DIR, and deploys them from the working directory.
use_starters() {
  for starter in "resource web-shop" "datasource get_digest" "ephemeral token" "function texts" "action count"; do
    read -r kind name <<< "$starter"
    denobridge new "$kind" "$name" --dir "$1" | tee printed
    quiet bash -ec "$(grep 'deno test' printed)"

    # A configuration declares its provider only once.
    [ -e main.tf ] || section Terraform | sed '/^resource/,$d' > main.tf
    [ -e Pulumi.yaml ] || printf 'name: %s\nruntime: yaml\n%s\n' "${PWD##*/}" "$(section Pulumi | sed '/^resources/,$d')" > Pulumi.yaml
    section Terraform | sed -En '/^(resource|data|ephemeral|output|action)/,$p' >> main.tf
    section Pulumi | sed -n '/^resources/,${/^ /p}' >> resources
    section Pulumi | sed -n '/^variables/,${/^ /p}' >> variables
  done
  printf 'resources:\n%s\nvariables:\n%s\n' "$(cat resources)" "$(cat variables)" >> Pulumi.yaml

  run denobridge check "$1" --allow-requested --yes --probe | grep -i 'warning\|passed\|✗'
  run denobridge check "$1/token.ts"

  set_up Terraform
  tf_apply | grep 'Warning\|Error\|^Apply\|^texts'
  denobridge doctor | grep 'install terraform' && fail "doctor suggests a plugin that the project does not need"

  set_up Pulumi
  stack
  pu_up | grep 'warning\|error\|[0-9] created'
}

step "in a package"
mkdir -p typed/my-infra generic
echo '{ "edition": 3, "permissions": { "*": ["read"] } }' > typed/my-infra/denobridge.json
echo '{ "imports": { "zod": "npm:zod@4" } }' > typed/my-infra/deno.json
(cd typed && use_starters my-infra)

step "alone, in a Node.js project"
echo '{}' > generic/package.json
(cd generic && use_starters .)
