package server

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
)

// A service reads the same form in a test launch and in a real one, whose report URL works.
func TestAServiceReceivesAForm(t *testing.T) {
	t.Parallel()
	forms := make(chan url.Values, 2)
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		assert.NoError(t, r.ParseForm())
		forms <- r.PostForm
	}))
	t.Cleanup(service.Close)
	launcher := launch.New(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(launcher.Close)
	b := start(t, withLaunch(launcher.Launch))
	admin := b.token(t, "")
	post := func(path, body string) answer {
		return b.send(t, admin, http.MethodPost, "/v1/tenants/acme/"+path, "", body)
	}
	bot := `{"name": "form", "url": "` + service.URL + `", "reports": true, "headers": {"Content-Type": "application/x-www-form-urlencoded; charset=utf-8"}, "body": `
	rejected := post("bots", bot+`{"card": {"title": "x"}}}`)
	require.Equal(t, http.StatusUnprocessableEntity, rejected.Status)
	require.Contains(t, rejected.Body, "body.card")
	require.Equal(t, http.StatusCreated, post("bots", bot+`{"title": "${card.title}", "report": "${report_url}"}}`).Status)

	require.Equal(t, http.StatusOK, post("bots/form/test", "").Status)
	require.Equal(t, "A test launch", servertest.Recv(t, forms).Get("title"))

	require.Equal(t, http.StatusCreated, post("boards", `{"name": "forms", "columns": [{"id": "new"}]}`).Status)
	require.Equal(t, http.StatusCreated, post("subscriptions", `{"name": "form", "bot": "form", "on": {"board": "forms", "kinds": ["card.created"]}}`).Status)
	require.Equal(t, http.StatusCreated, post("cards", `{"board": "forms", "column": "new", "title": "Q&A = 100%"}`).Status)
	form := servertest.Recv(t, forms)
	require.Equal(t, "Q&A = 100%", form.Get("title"))
	report, err := url.Parse(form.Get("report"))
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, b.send(t, "", http.MethodPost, report.RequestURI(), "", `{"text": "working"}`).Status)
}
