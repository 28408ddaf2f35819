package web

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestEditor_SamplesASlackTextAsItWillBeRead(t *testing.T) {
	t.Parallel()
	s := newProductSite(t, 0)
	s.do(t, s.token, http.MethodPost, "/card-changes", fmt.Sprintf(`{"key":"k","version":1,
		"create":{"board":%q,"column":%q,"title":"Door","assignees":[%q]}}`, siteBoard, siteTodo, siteJ), nil)
	s.do(t, s.token, http.MethodPost, "/bots", `{"name":"team","kind":"slack","url":"https://hooks.slack.example/services/${secret}",
		"secret":"T0/B0/k7Qx9mZp","for_members":true}`, nil)
	const rule = `{"name":%q,"on":{"board":%q,"to":%q},"bot":%q,"args":{"text":"Ask @${card.assignees}"}}`
	s.do(t, s.token, http.MethodPost, "/subscriptions", fmt.Sprintf(rule, "ask", siteBoard, siteDone, "team"), nil)
	s.do(t, s.token, http.MethodPost, "/bots", `{"name":"program","url":"https://app.example/launch"}`, nil)
	s.do(t, s.token, http.MethodPost, "/subscriptions", fmt.Sprintf(rule, "call", siteBoard, siteDone, "program"), nil)

	samples := func(trigger string) (texts []string) {
		var dry ops.DryRun
		s.do(t, s.token, http.MethodPost, "/subscriptions/"+trigger+"/dry-run?sample=true", "", &dry)
		require.NotNil(t, dry.Sample)
		for _, result := range dry.Sample.Results {
			texts = append(texts, result.Text)
		}
		return texts
	}
	assert.Equal(t, []string{"Ask @Doe, <b>Jane</b> ${x"}, samples("ask"))
	assert.Equal(t, []string{"Ask @" + siteJ}, samples("call"))
}
