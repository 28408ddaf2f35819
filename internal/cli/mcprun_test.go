//go:build unix

package cli

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fetchRun starts the site's next launch as a pull bot does, and returns its report URL.
func (s *scriptSite) fetchRun() string {
	var page struct {
		Launches []struct{ Body trigger.LaunchBody }
	}
	s.call("bots/me/fetch", output.Item{"fetch": "first-fetch", "instance": "laptop", "wait": 30}, &page)
	require.Len(s.t, page.Launches, 1)
	url := page.Launches[0].Body.ReportURL
	s.report(url, `{"state": "running"}`)
	return url
}

func (s *scriptSite) report(url, body string) {
	response, err := http.Post(url, "application/json", strings.NewReader(body))
	require.NoError(s.t, err)
	require.NoError(s.t, response.Body.Close())
	require.Equal(s.t, http.StatusOK, response.StatusCode)
}

func TestMCP_OffersWhatTheRunMayUse(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t, "--may", "label,comment")
	s.card("Fix")
	url := s.fetchRun()
	audit := s.ok(t, "audit", "ls", "-o", "json")
	tools := connectTools(t, []string{call.ReportURLEnv + "=" + url, call.CardEnv + "=work-1"})
	require.ElementsMatch(t, []string{"label_card", "comment_card", "ask", "report"}, tools.names())
	require.Equal(t, audit, s.ok(t, "audit", "ls", "-o", "json"), "the look-up is no change")
	require.ElementsMatch(t, []string{"ask", "report"}, connectTools(t, []string{call.ReportURLEnv + "=" + url, call.CardEnv + "="}).names())

	tools.expect(
		toolCall{"ask", toolArgs{"question": strings.Repeat("long ", 4000)}, "^error: .*16 KiB"},
		toolCall{"report", toolArgs{"usage": toolArgs{"cost": -1}}, "^error: usage.cost: "},
		toolCall{"report", toolArgs{"state": "succeeded"}, "^error: state: "},
		toolCall{"report", toolArgs{"text": "x", "until": "2030-01-01T00:00:00Z"}, "^error: until: "},
		toolCall{"report", toolArgs{"usage": toolArgs{"input_tokens": 1200, "cost": 0.5, "currency": "USD"}}, "^reported"},
		toolCall{"report", toolArgs{"state": "deferred", "text": "quota"}, "^reported"},
	)
	require.Regexp(t, `(?s)"state": "pending".*"input_tokens": 1200.*"wait": "deferred"`, s.ok(t, "runs", "show", "1/ship", "-o", "json"))
}

func TestMCP_AnAgentThatMayNotMoveItsCard(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t, "--may", "read,comment")
	s.card("Fix")
	tools := connectTools(t, []string{call.ReportURLEnv + "=" + s.fetchRun(), call.CardEnv + "=work-1"}, "--run-only")
	require.ElementsMatch(t, []string{"get_card", "comment_card", "ask", "report"}, tools.names())
}

func TestMCP_WorksWhileTheLookUpHangs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newScriptSite(t)
	s.card("Fix")
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme = "http"
		r.Out.URL.Host = strings.TrimPrefix(s.flags[1], "http://")
	}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, trigger.ReportPath) {
			proxy.ServeHTTP(w, r)
		} else {
			<-t.Context().Done()
		}
	}))
	t.Cleanup(server.Close)
	_, path, _ := strings.Cut(s.fetchRun(), trigger.ReportPath)
	tools := connectTools(t, []string{call.ReportURLEnv + "=" + server.URL + trigger.ReportPath + path, call.CardEnv + "=work-1"})
	answer := make(chan string, 1)
	go func() { answer <- tools.call(t.Context(), "ask", toolArgs{"question": "Which branch?"}) }()
	s.await("needs input: Which branch?", "runs", "ls")
	s.ok(t, "runs", "answer", "1/ship", "main")
	require.Equal(t, "main", <-answer)
	require.Contains(t, tools.names(), "label_card")
}
