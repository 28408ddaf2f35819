package launch

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestWhatABotSaysWhenItRefuses: the error has the bot's reason, in one line, and no secret
// that the bot repeats. Its message, which is logged, has nothing of the answer.
func TestWhatABotSaysWhenItRefuses(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ media, body, want string }{
		"RFC 9457":       {"application/problem+json", `{"type":"about:blank","title":"Forbidden","detail":"the signature is wrong"}`, "the signature is wrong"},
		"GitHub's":       {"application/json; charset=utf-8", `{"message":"Workflow does not have 'workflow_dispatch' trigger","documentation_url":"https://docs.github.com/x"}`, "Workflow does not have 'workflow_dispatch' trigger"},
		"nested":         {"application/json", `{"error":{"code":42,"message":"no such model"}}`, "no such model"},
		"a list":         {"application/json", `{"errors":[{"message":"first"},{"message":"second"}]}`, "first"},
		"Slack's":        {"text/plain", "no_text\n", "no_text"},
		"lines":          {"text/plain", " one\r\n\ttwo\x1b[31m\x00three ", "one two three"},
		"a page":         {"text/html", "<html><body>Not found</body></html>", ""},
		"nothing":        {"", "", ""},
		"no JSON":        {"application/json", "{", ""},
		"no reason":      {"application/json", `{"ok":false}`, ""},
		"deep":           {"application/json", strings.Repeat(`{"error":`, 20000) + `1` + strings.Repeat("}", 20000), ""},
		"a token":        {"text/plain", "unknown key whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw, sorry", "unknown key ***, sorry"},
		"the URL's path": {"text/plain", "POST /hook/secretpath?key=hunter2 failed", "POST /hook/***?*** failed"},
		"its secret":     {"text/plain", "expected " + string(testSecret) + " and a-key-of-letters-alone-that-is-long", "expected *** and ***"},
		"long":           {"text/plain", strings.Repeat("é ", 200), strings.Repeat("é ", 66) + "é…"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header()["Content-Type"] = []string{c.media}
				w.WriteHeader(http.StatusForbidden)
				_, _ = w.Write([]byte(c.body))
			}))
			defer bot.Close()
			r := request(bot.URL)
			r.Bot.URL = bot.URL + "/hook/secretpath?key=hunter2"
			_, err := newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
			le := launchError(t, err)
			require.Equal(t, c.want, le.Said)
			require.True(t, strings.HasSuffix(le.Message, "returned 403 Forbidden"), le.Message)
		})
	}
}

func TestT13_OnlyAnOfferedBotsRejectionHasAMemberMessage(t *testing.T) {
	t.Parallel()
	const blames = `{"error": "row 17 is missing", "member_message": "no such <b>list</b>"}`
	for name, c := range map[string]struct {
		status     int
		body, want string
		private    bool
	}{
		"404":         {status: 404, body: blames, want: "no such <b>list</b>"},
		"422":         {status: 422, body: blames, want: "no such <b>list</b>"},
		"400":         {status: 400, body: blames},
		"500":         {status: 500, body: blames},
		"not offered": {status: 422, body: blames, private: true},
		"no message":  {status: 422, body: `{"error": "row 17 is missing"}`},
		"blank":       {status: 422, body: `{"member_message": " \n"}`},
		"no text":     {status: 422, body: `{"member_message": {"en": "no"}}`},
		"no JSON":     {status: 422, body: `member_message`},
		"lines":       {status: 422, body: `{"member_message": "one\ntwo\u001b[31m"}`, want: "one two"},
		"its secret":  {status: 422, body: `{"member_message": "not ` + string(testSecret) + `"}`, want: "not ***"},
		"long":        {status: 422, body: `{"member_message": "` + strings.Repeat("é ", 200) + `"}`, want: strings.Repeat("é ", 66) + "é…"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				_, _ = w.Write([]byte(c.body))
			}))
			defer bot.Close()
			r := request(bot.URL)
			r.Bot.ForMembers = !c.private
			_, err := newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
			require.Equal(t, c.want, launchError(t, err).MemberMessage)
		})
	}
}

// Servers may escape characters of a secret that they repeat.
func TestExcerptHidesEscapedSecrets(t *testing.T) {
	t.Parallel()
	const secret = "p9Kx/Qm2vT7/wL<4nZ8"
	r := &trigger.LaunchRequest{Secret: []byte(secret), Bot: trigger.BotSpec{URL: "https://api.example.com", Headers: map[string]string{"Authorization": "Bearer ${secret}"}}}
	for _, answer := range []string{
		`{"h": "Bearer p9Kx/Qm2vT7/wL<4nZ8"}`, `{"h": "Bearer p9Kx\/Qm2vT7\/wL\u003c4nZ8"}`, `{"h": "{\"h\": \"Bearer p9Kx\\\/Qm2vT7\\\/wL\\u003C4nZ8\"}"}`,
	} {
		got := Excerpt(answer, r)
		require.Contains(t, got, "Bearer ***", answer)
		require.NotContains(t, got, "4nZ8", answer)
	}
	require.Equal(t, `{"run_id": "run-1"}`, Excerpt(`{"run_id": "run-1"}`, r)) //nolint:testifylint // the text stays as it is
}
