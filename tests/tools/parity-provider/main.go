// The terraform-plugin-framework side of the comparison in tests/real/framework.
// Its resources must match those of tests/crates/parity-provider/src/nested.rs. It only plans.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/listplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/objectplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
)

type attributes = map[string]schema.Attribute

func main() {
	options := providerserver.ServeOpts{Address: "example.com/test/parity"}
	if err := providerserver.Serve(context.Background(), func() provider.Provider { return parity{} }, options); err != nil {
		log.Fatal(err)
	}
}

func schemas() map[string]schema.Schema {
	replace := []planmodifier.String{stringplanmodifier.RequiresReplace()}
	replaceIfConfigured := []planmodifier.String{stringplanmodifier.RequiresReplaceIfConfigured()}
	useState := []planmodifier.String{stringplanmodifier.UseNonNullStateForUnknown()}
	optional, required := schema.StringAttribute{Optional: true}, schema.StringAttribute{Required: true}
	leaf := attributes{
		"key":     required,
		"plain":   optional,
		"secret":  schema.StringAttribute{Optional: true, Sensitive: true},
		"zone":    schema.StringAttribute{Optional: true, PlanModifiers: replace},
		"tier":    schema.StringAttribute{Optional: true, Computed: true, Default: stringdefault.StaticString("a")},
		"class":   schema.StringAttribute{Optional: true, Computed: true, Default: stringdefault.StaticString("a"), PlanModifiers: replace},
		"address": schema.StringAttribute{Optional: true, Computed: true, PlanModifiers: useState},
		"region":  schema.StringAttribute{Optional: true, Computed: true, PlanModifiers: replaceIfConfigured},
		"serial":  schema.StringAttribute{Computed: true, PlanModifiers: useState},
		"etag":    schema.StringAttribute{Computed: true},
	}
	simple := attributes{"key": required, "plain": optional}
	withAttribute := func(item schema.Attribute) schema.Schema {
		return schema.Schema{Attributes: attributes{"note": optional, "item": item}}
	}
	withBlock := func(item schema.Block) schema.Schema {
		return schema.Schema{Attributes: attributes{"note": optional}, Blocks: map[string]schema.Block{"item": item}}
	}
	object, block := schema.NestedAttributeObject{Attributes: leaf}, schema.NestedBlockObject{Attributes: leaf}
	outer := schema.NestedBlockObject{Blocks: map[string]schema.Block{"item": schema.ListNestedBlock{NestedObject: block}}}
	replaceList := []planmodifier.List{listplanmodifier.RequiresReplace()}
	return map[string]schema.Schema{
		"root":             {Attributes: leaf},
		"single_attribute": withAttribute(schema.SingleNestedAttribute{Optional: true, Attributes: leaf}),
		"list_attribute":   withAttribute(schema.ListNestedAttribute{Optional: true, NestedObject: object}),
		"set_attribute":    withAttribute(schema.SetNestedAttribute{Optional: true, NestedObject: object}),
		"map_attribute":    withAttribute(schema.MapNestedAttribute{Optional: true, NestedObject: object}),
		"single_block":     withBlock(schema.SingleNestedBlock{Attributes: leaf}),
		"list_block":       withBlock(schema.ListNestedBlock{NestedObject: block}),
		"set_block":        withBlock(schema.SetNestedBlock{NestedObject: block}),
		"deep_block":       withBlock(schema.ListNestedBlock{NestedObject: outer}),
		"replaced_list_attribute": withAttribute(schema.ListNestedAttribute{
			Optional: true, NestedObject: schema.NestedAttributeObject{Attributes: simple}, PlanModifiers: replaceList,
		}),
		"replaced_list_block": withBlock(schema.ListNestedBlock{
			NestedObject: schema.NestedBlockObject{Attributes: simple}, PlanModifiers: replaceList,
		}),
		"replaced_set_block": withBlock(schema.SetNestedBlock{
			NestedObject:  schema.NestedBlockObject{Attributes: simple},
			PlanModifiers: []planmodifier.Set{setplanmodifier.RequiresReplace()},
		}),
		"kept_single_attribute": withAttribute(schema.SingleNestedAttribute{
			Optional: true, Computed: true, Attributes: simple,
			PlanModifiers: []planmodifier.Object{objectplanmodifier.UseNonNullStateForUnknown()},
		}),
	}
}

type parity struct{}

func (parity) Metadata(_ context.Context, _ provider.MetadataRequest, response *provider.MetadataResponse) {
	response.TypeName = "parity"
}

func (parity) Schema(context.Context, provider.SchemaRequest, *provider.SchemaResponse) {}

func (parity) Configure(context.Context, provider.ConfigureRequest, *provider.ConfigureResponse) {}

func (parity) DataSources(context.Context) []func() datasource.DataSource { return nil }

func (parity) Resources(context.Context) (resources []func() resource.Resource) {
	for name, definition := range schemas() {
		resources = append(resources, func() resource.Resource { return planned{name, definition} })
	}
	return resources
}

type planned struct {
	name       string
	definition schema.Schema
}

func (r planned) Metadata(_ context.Context, _ resource.MetadataRequest, response *resource.MetadataResponse) {
	response.TypeName = "parity_" + r.name
}

func (r planned) Schema(_ context.Context, _ resource.SchemaRequest, response *resource.SchemaResponse) {
	response.Schema = r.definition
}

func (planned) Create(context.Context, resource.CreateRequest, *resource.CreateResponse) {}

func (planned) Read(context.Context, resource.ReadRequest, *resource.ReadResponse) {}

func (planned) Update(context.Context, resource.UpdateRequest, *resource.UpdateResponse) {}

func (planned) Delete(context.Context, resource.DeleteRequest, *resource.DeleteResponse) {}
