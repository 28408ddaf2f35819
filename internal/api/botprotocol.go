package api

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReportResponse is the response to a bot's report about its run.
type ReportResponse struct {
	Stop     bool             `json:"stop" doc:"the bot should end the run: a person wants that, or nobody waits for it any more"`
	Question string           `json:"question,omitempty" doc:"the run's open question"`
	Deferred *ReportDeferral  `json:"deferred,omitempty" doc:"set if an earlier report has deferred the run, so that each of its processes learns of that"`
	Replies  []trigger.Reply  `json:"replies,omitempty" doc:"the replies after the report's cursor"`
	Edit     *trigger.RunText `json:"edit,omitempty" doc:"the card's text, if a trusted person has changed it since the report's card_rev"`
}

// ReportDeferral says until when a run is deferred, and why.
type ReportDeferral struct {
	Until   time.Time `json:"until"`
	Text    string    `json:"text,omitempty"`
	RedBase string    `json:"red_base,omitempty"`
}

// describeBotProtocol adds launches and reports to the OpenAPI document. They are not operations of this package:
// the engine sends launches, and package server receives reports.
func describeBotProtocol(doc *huma.OpenAPI) {
	// The protocol has its own schemas, because unlike the API's they allow unknown fields.
	schemas := huma.NewMapRegistry(schemaPrefix, protocolSchemaName)
	jsonOf := func(t reflect.Type) map[string]*huma.MediaType {
		return map[string]*huma.MediaType{"application/json": {Schema: schemas.Schema(t, true, "")}}
	}
	report := jsonOf(reflect.TypeFor[trigger.Report]())
	for _, schema := range schemas.Map() {
		schema.Required = nil // each field of a report is optional
	}
	schemas.Map()["Report"].Properties["state"].Enum = []any{
		trigger.RunGoing, trigger.RunNeedsInput, trigger.RunSucceeded, trigger.RunFailed, trigger.RunStopped, trigger.RunDeferred,
	}

	launch := protocolOperation(http.MethodPost, "launch", "The request that launches an HTTP bot, unless the bot has its own method or body.")
	launch.Description = "Verify it with a Standard Webhooks library, and deduplicate by webhook-id. docs/reference/bot-protocol.md describes the fields."
	launch.Parameters = textParameters("header", signature.HeaderWebhookID, signature.HeaderWebhookTimestamp, signature.HeaderWebhookSignature)
	launch.RequestBody = &huma.RequestBody{Required: true, Content: jsonOf(reflect.TypeFor[trigger.LaunchBody]())}
	launch.Responses["2XX"] = &huma.Response{Description: "The bot accepts the launch. The body is optional.", Content: report}
	doc.Webhooks = map[string]*huma.PathItem{"launch": {Post: launch}}

	post := protocolOperation(http.MethodPost, "report-run", "Report a run's progress, question or result.")
	post.RequestBody = &huma.RequestBody{Content: report}
	post.Responses["200"] = &huma.Response{Description: "OK", Content: jsonOf(reflect.TypeFor[ReportResponse]())}
	put := protocolOperation(http.MethodPut, "replace-run-output", "Replace a run's output, with at most 1 MiB.")
	put.RequestBody = &huma.RequestBody{Content: map[string]*huma.MediaType{"text/plain": {Schema: &huma.Schema{Type: huma.TypeString}}}}
	put.Responses["204"] = &huma.Response{Description: "No Content"}
	for _, op := range []*huma.Operation{post, put} {
		op.Description = "Use the launch's report_url unchanged, including its query. It is the credential, so no token is needed."
		op.Parameters = textParameters("path", "tenant", "event", "subscription", "generation", "mac")
		op.Parameters = append(op.Parameters, textParameters("query", "claim")...)
		op.Responses["default"] = doc.Paths["/v1/me"].Get.Responses["default"]
	}
	doc.Paths[trigger.ReportPath+"{tenant}/{event}/{subscription}/{generation}/{mac}"] = &huma.PathItem{Post: post, Put: put}
	doc.Tags = append(doc.Tags, &huma.Tag{Name: protocolTag})

	all := doc.Components.Schemas.Map()
	for name, schema := range schemas.Map() {
		if all[name] != nil {
			panic("the API and the bot protocol both have a schema " + name) // a test finds this
		}
		schema.AdditionalProperties = nil
		dropOptionalEmbeds(schema, schemas.TypeFromRef(schemaPrefix+name))
		all[name] = schema
	}
}

const (
	protocolTag  = "bot-protocol"
	schemaPrefix = "#/components/schemas/"
)

// dropOptionalEmbeds makes the fields of embedded pointers optional. huma requires them, although a nil pointer omits them.
func dropOptionalEmbeds(schema *huma.Schema, t reflect.Type) {
	for _, field := range reflect.VisibleFields(t) {
		if len(field.Index) > 1 && t.Field(field.Index[0]).Type.Kind() == reflect.Pointer {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			schema.Required = slices.DeleteFunc(schema.Required, func(required string) bool { return required == name })
		}
	}
}

func protocolOperation(method, id, summary string) *huma.Operation {
	return &huma.Operation{
		Method: method, OperationID: id, Summary: summary, Tags: []string{protocolTag},
		Security: []map[string][]string{{}}, Responses: map[string]*huma.Response{},
	}
}

// protocolSchemaName adds a prefix to the types that the API may use too.
func protocolSchemaName(t reflect.Type, hint string) string {
	name := huma.DefaultSchemaNamer(t, hint)
	if strings.HasPrefix(name, "Launch") || strings.HasPrefix(name, "Report") {
		return name
	}
	return "Protocol" + name
}

func textParameters(in string, names ...string) (params []*huma.Param) {
	for _, name := range names {
		params = append(params, &huma.Param{Name: name, In: in, Required: in != "query", Schema: &huma.Schema{Type: huma.TypeString}})
	}
	return params
}
