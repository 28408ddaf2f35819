package server

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOpenAPIDescribesLaunchesAndReports(t *testing.T) {
	t.Parallel()
	b := start(t)
	parse := func(text string) any {
		value, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
		require.NoError(t, err, text)
		return value
	}
	compiler := jsonschema.NewCompiler()
	var document any
	require.NoError(t, yaml.Unmarshal([]byte(b.send(t, "", http.MethodGet, "/openapi.yaml", "", "").Body), &document))
	asJSON, err := json.Marshal(document)
	require.NoError(t, err)
	require.NoError(t, compiler.AddResource("openapi.json", parse(string(asJSON))))
	validate := func(at, text string) error {
		schema, err := compiler.Compile("openapi.json#" + at + "/content/application~1json/schema")
		require.NoError(t, err)
		return schema.Validate(parse(text))
	}
	const launch = "/webhooks/launch/post/requestBody"
	const reports = "/paths/~1r~1{tenant}~1{event}~1{subscription}~1{generation}~1{mac}/post"

	b.Subscribe(t)
	b.newCard(t)
	sent := (<-b.Launched).Body
	require.NoError(t, validate(launch, sent))
	require.Error(t, validate(launch, strings.Replace(sent, `"Fix the door"`, "7", 1)))
	require.NoError(t, validate(launch, manual.Read(t, "docs/reference/bot-protocol.md").Blocks[1].Text))

	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(sent), &body))
	link, err := url.Parse(body.ReportURL)
	require.NoError(t, err)
	require.Equal(t, strings.Count(reports, "~1"), strings.Count(link.Path, "/"))
	b.only(t, trigger.StateDone)
	for _, report := range []string{
		`{}`,
		`{"state":"needs_input","text":"Which branch?","own":1}`,
		`{"state":"succeeded","usage":{"cost":0.5,"currency":"USD"},"work":{"branch":"fix"}}`,
	} {
		require.NoError(t, validate(reports+"/requestBody", report))
		require.NoError(t, validate(reports+"/responses/200", b.send(t, "", http.MethodPost, link.RequestURI(), "", report).Body))
	}
	require.Error(t, validate(reports+"/requestBody", `{"state":"finished"}`))
}
