# A stack that was created without the `identifiers` repair survives regenerating its SDK.
# needs: pulumi
# guard
. "$SUPPORT/report.sh"
provider

check_state() {
  exported >state.json
  nowhere configured-secret state.json
  pick 'it["resources"][-1]["outputs"]["odd"]' <state.json
}

sdk --repairs tuples,dynamic-maps,descriptions,deprecations,distinct-types,resource-ids,foreign-prefixes,property-names,new-kinds,dotnet-members
under_pulumi "A parameter without the repair keeps the old names"
parameter_of sdks
pu_up
check_state

step "The regenerated SDK rewrites the state without an apply"
sdk
parameter_of sdks
# ignoreChanges keeps the old name.
sed -i 's/with-dash/withDash/; s/6qi/sixQi/; s/max-size: 1/maxSize: 2/' Pulumi.yaml
forget_requests
pu_up
nowhere ApplyResourceChange "$FROM_FILE_REQUESTS"
same "$(pulumi stack output result)" a
check_state
quiet pu preview --refresh --expect-no-changes
pu_destroy
