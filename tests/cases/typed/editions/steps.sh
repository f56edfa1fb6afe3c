# shellcheck shell=bash
# A package that edition 3 could change is refused until it takes the upgrade step. Any other package needs no edition.
# needs: deno, terraform, pulumi
# shellcheck source=tests/support/installed.sh
. "$SUPPORT/installed.sh"
cp "$SCRIPTS/rpc.ts" pools/_rpc.ts
quiet denobridge install pulumi
stack

manifest() { echo "$1" > pools/denobridge.json; }
pulumi_error() { refused pulumi --non-interactive "$@" | grep -o 'the package pools has fields whose names have changed'; }

step "a respelled field without an edition"
refused denobridge dev ./pools --only terraform --no-library
pulumi_error package add denobridge ./pools
pulumi_error package add denobridge -- ./pools --embed-scripts

step "a single script, beside a manifest of edition 3"
manifest '{ "edition": 3 }'
refused denobridge dev ./pools/pool.ts --only terraform --no-library

step "edition 3 accepts snake case and extra keys"
quiet denobridge dev ./pools --no-library
quiet terraform init
quiet terraform apply -auto-approve
terraform output -json | pick '{name: output["value"] for name, output in it.items()}'
quiet pu up --yes --skip-preview
pulumi stack output --json | pick it

step "a deployed project is refused before any change"
manifest '{ "edition": 2 }'
cp terraform.tfstate before.tfstate
refused terraform apply -auto-approve -no-color | grep -o 'has edition 2'
cmp terraform.tfstate before.tfstate || fail "the refused apply changed the state"
refused pu destroy --yes --skip-preview | grep -o 'hint: .*' | sort -u

step "the step allows a destroy"
manifest '{ "edition": 3 }'
quiet terraform destroy -auto-approve
quiet pu destroy --yes --skip-preview

step "without a respelled field, only an earlier edition is refused"
sed -i 's/maxSize/size/g' pools/pool.ts
manifest '{ "edition": 1 }'
refused denobridge dev ./pools --only terraform --no-library
manifest '{}'
quiet denobridge dev ./pools --only terraform --no-library
quiet pulumi package get-schema denobridge ./pools/pool.ts

step "an unknown edition"
manifest '{ "edition": 4 }'
refused denobridge dev ./pools --only terraform --no-library
