# Generates the package and previews a resource, without a network, for AWS 2.70 (terraform-plugin-sdk v1) and 3.39.
# denobridge and the Go bridge must plan the same changes.
# needs: pulumi
. "$SUPPORT/peers.sh"
plugin=$PROGRAMS/pulumi-resource-terraform-provider
package_of() {
  [ -e "$PEERS/$1" ] || fail "there is no $1: the case is run by cargo xtask peers"
  ln -sf "$PEERS/$1" terraform-provider-aws
  # Pulumi caches schemas by package parameter, which stays the same when a local provider changes.
  rm -rf sdks "$PULUMI_HOME/schemas"
  quiet pulumi package gen-sdk "$plugin" --language yaml --out sdks -- ./terraform-provider-aws
  sed -i 's/^version: .*/version: 0.0.0-dev/' sdks/*/*.yaml
}
stack

step "2.70.0"
package_of aws-2/terraform-provider-aws
run pu_preview

step "3.39.0"
package_of aws-3/terraform-provider-aws
pulumi package get-schema "$plugin" -- ./terraform-provider-aws |
  pick '{part: len(it[part]) for part in ["resources", "functions", "types"]} | {"variables": len(it["config"]["variables"])}'
pu_preview | tee ours.txt
# The Go bridge drops the leading "./" and looks the provider up on PATH.
PATH="$PWD:$PATH" with_go pu_preview >theirs.txt || fail "the Go bridge cannot preview: $(cat theirs.txt)"
# Settings of the provider are text in the Go bridge.
resources() { sed -n '/^    + aws:/,$p' "$1"; }
diff <(resources ours.txt) <(resources theirs.txt) && echo "the Go bridge plans the same"

step "what the provider finds wrong"
sed -i 's/acl: private/acl: secret/' Pulumi.yaml
refused pu_preview | grep '^error:'
