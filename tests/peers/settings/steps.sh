# shellcheck shell=bash
# The Go bridge stores provider settings as JSON strings. Taking over its stack must not update the providers.
# needs: go_providers, pulumi
ln -s "$PROGRAMS/terraform-provider-classic" .
quiet pulumi package gen-sdk "$PROGRAMS/pulumi-resource-terraform-provider" --language yaml --out sdks -- ./terraform-provider-classic
sed -i 's/^version: .*/version: 0.0.0-dev/' sdks/*/*.yaml
stack
quiet pulumi config set classic:token hush
quiet pulumi config set classic:features '{ "names": ["b"], "fast": true }'
PATH="$PEERS:$PATH" quiet pu up --yes --skip-preview
pulumi preview --json --show-sames 2>/dev/null | pick 'sorted({step["op"] for step in it["steps"]})'
