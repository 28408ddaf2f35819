package server

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// launched starts a run, and returns its report URL and that URL's path.
func (b *bundle) launched(t *testing.T) (url, path string) {
	t.Helper()
	b.Subscribe(t)
	b.newCard(t)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte((<-b.Launched).Body), &body))
	b.only(t, trigger.StateDone)
	_, rest, _ := strings.Cut(body.ReportURL, trigger.ReportPath)
	return body.ReportURL, trigger.ReportPath + rest
}

func TestReports_DoNotShowTheReportURL(t *testing.T) {
	t.Parallel()
	b := start(t)
	url, path := b.launched(t)
	report, err := json.Marshal(trigger.Report{Text: "+ curl " + url, Earlier: "one\n\n" + url, URL: url, RunID: url})
	require.NoError(t, err)
	require.JSONEq(t, `{"stop":false}`, b.send(t, "", http.MethodPost, path, "", string(report)).Body)
	row := b.only(t, trigger.StateRunning)
	_, query, _ := strings.Cut(url, "?")
	masked := url[:strings.LastIndex(url, "/")] + "/***?" + query
	var lines []string
	for _, line := range row.Run.Progress {
		lines = append(lines, line.Text)
	}
	require.Equal(t, []string{"one", masked, "+ curl " + masked}, lines)
	require.Equal(t, []string{"+ curl " + masked, "", "run-1"}, []string{row.Run.Text, row.Run.URL, row.RunID})
}

func TestRunOutput(t *testing.T) {
	t.Parallel()
	b := start(t)
	url, path := b.launched(t)
	b.send(t, "", http.MethodPost, path, "", `{"state":"running"}`)
	effect := client.Path("tenants", "acme", "effects", b.only(t, trigger.StateRunning).ID)
	token := b.token(t, "")
	put := func(path, text string) int { return b.send(t, "", http.MethodPut, path, "", text).Status }
	shown := func() string {
		var detail api.EffectDetail
		require.NoError(t, json.Unmarshal([]byte(b.Get(t, token, effect).Body), &detail))
		return detail.Output
	}
	require.Empty(t, shown())

	withoutClaim, _, _ := strings.Cut(url, "?")
	require.Equal(t, http.StatusNoContent, put(path, strings.Repeat(withoutClaim+" ", 5000)))
	require.Len(t, shown(), trigger.RunOutputMaxBytes)
	head, tail, _ := strings.Cut(shown(), "\n[… the middle of this log is left out: its limit is 64 KiB …]\n…")
	masked := strings.Repeat(url[:strings.LastIndex(url, "/")]+"/*** ", 5000)
	require.True(t, strings.HasPrefix(masked, head) && strings.HasSuffix(masked, tail), "masked, and then cut")
	require.Equal(t, http.StatusNoContent, put(path, "\x1b[31m<b>git clone https://x:hunter2@git.example\n"))
	require.Equal(t, "<b>git clone https://***@git.example\n", shown())
	require.NotContains(t, b.Get(t, token, "/v1/tenants/acme/effects").Body, "git clone")

	require.Equal(t, http.StatusNotFound, put(strings.Replace(path, "/00/", "/01/", 1), "forged"))
	require.Equal(t, http.StatusRequestEntityTooLarge, put(path, strings.Repeat("x", outputMaxBytes+1)))
	b.Store.Fail("RunOutputPut")
	require.Equal(t, http.StatusServiceUnavailable, put(path, "lost"))
	b.Store.Heal()

	b.send(t, "", http.MethodPost, path, "", `{"state":"failed"}`)
	require.Equal(t, http.StatusNoContent, put(path, "just after the end"))
	require.Equal(t, "just after the end", shown())
	require.Equal(t, http.StatusOK, b.send(t, token, http.MethodPost, effect+"/replay", "", `{}`).Status)
	require.Equal(t, "just after the end", shown(), "it survives the retry")
	require.Equal(t, http.StatusGone, put(path, "late"))

	var retry trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte((<-b.Launched).Body), &retry))
	b.only(t, trigger.StateDone)
	_, rest, _ := strings.Cut(retry.ReportURL, trigger.ReportPath)
	b.Store.Fail("RunOutputGet")
	require.Equal(t, http.StatusServiceUnavailable, put(trigger.ReportPath+rest, "lost"))
	b.Store.Heal()
	for _, text := range []string{"again\n", "again\nand more\n"} {
		require.Equal(t, http.StatusNoContent, put(trigger.ReportPath+rest, text))
		require.Equal(t, "just after the end\n[… the launch ran again …]\n"+text, shown())
	}
}
