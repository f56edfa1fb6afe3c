# shellcheck shell=bash
# Descriptions from a provider's Markdown documentation. Only the generation of an SDK reads the pages.
# needs: go_providers, pulumi
ln -s "$PROGRAMS/terraform-provider-classic" .
plugin=$PROGRAMS/pulumi-resource-denobridge
schema() { pulumi package get-schema "$plugin" -- ./terraform-provider-classic "$@"; }
add() { pulumi package gen-sdk "$plugin" --language yaml --out sdks --non-interactive -- ./terraform-provider-classic "$@"; }
name_description() { pick 'it["resources"]["classic:index/server:Server"]["inputProperties"]["name"].get("description")'; }

step "a folder"
documented=$(schema --docs source)
pick 'it["resources"]["classic:index/server:Server"]["description"].splitlines()' <<< "$documented"
pick 'it["resources"]["classic:index/server:Server"]["inputProperties"]["image"]' <<< "$documented"
pick 'it["types"]["classic:index/ServerRootDisk:ServerRootDisk"]["properties"]["sizeGb"]' <<< "$documented"
pick 'it["functions"]["classic:index/getRegion:getRegion"]["description"]' <<< "$documented"

step "archives"
tar -czf docs.tar.gz -C source website
(cd source && python3 -m zipfile --create ../docs.zip website)
same "$(schema --docs docs.tar.gz)" "$documented"
same "$(schema --docs docs.zip)" "$documented"

step "a Git repository at a tag, then from the cache"
repository=$SANDBOX/repository
commit() { quiet git -C "$repository" -c user.name=Test -c user.email=test@example.com commit --all --message "$1"; }
cp -r source "$repository"
quiet git init "$repository"
git -C "$repository" add .
commit "Add pages"
git -C "$repository" tag v1.0.0
sed -i 's/Name of the server/Newer text/' "$repository/website/docs/r/server.html.markdown"
commit "Change a page"

same "$(schema --docs "git::file://$repository?ref=v1.0.0")" "$documented"
schema --docs "git::file://$repository" | name_description
refused add --docs "git::file://$repository?ref=v2.0.0"
mkdir -p "$SANDBOX/github/acme"
mv "$repository" "$SANDBOX/github/acme/terraform-provider-classic"
same "$(schema --docs "git::file://$repository?ref=v1.0.0")" "$documented"

step "--docs fails without pages"
mkdir empty
refused add --docs missing
refused add --docs empty
refused add --docs Pulumi.yaml
refused add --docs

step "the pages of another provider"
mkdir -p other/docs/resources
echo "# other_queue" > other/docs/resources/queue.md
schema --docs other 2> warnings | name_description
cat warnings

step "--upstreamRepoPath only warns"
same "$(schema --upstreamRepoPath source)" "$documented"
schema --upstreamRepoPath missing 2> warnings | name_description
cat warnings

step "--fullDocs reads the repository of a registry's provider, and only warns"
# A mirror stands in for the registry, and a folder for GitHub.
for version in 1.0.0 2.0.0; do
  package=mirror/registry.terraform.io/acme/classic/$version/linux_amd64
  mkdir -p "$package"
  cp "$PROGRAMS/terraform-provider-classic" "$package/terraform-provider-classic_v$version"
done
printf 'provider_installation {\n  filesystem_mirror {\n    path = "%s"\n  }\n}\n' "$PWD/mirror" > mirror.tfrc
printf '[url "file://%s/"]\ninsteadOf = https://github.com/\n' "$SANDBOX/github" > gitconfig
from_registry() {
  TF_CLI_CONFIG_FILE=$PWD/mirror.tfrc GIT_CONFIG_GLOBAL=$PWD/gitconfig GIT_ALLOW_PROTOCOL=file \
    pulumi package get-schema "$plugin" -- registry.terraform.io/acme/classic "$@"
}

from_registry 1.0.0 --fullDocs | pick 'it["resources"]["classic:index/server:Server"]["description"].splitlines()[2]'
from_registry 2.0.0 --fullDocs 2> warnings | name_description
cat warnings

step "a preview needs no pages"
quiet add
plain=$(parameter_of sdks)
quiet add --docs source
same "$(parameter_of sdks)" "$plain"
rm -r source
stack
run pu_preview
