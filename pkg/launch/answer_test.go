package launch

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// What a service means with an answer can be another thing than its status says.
func TestAnswersAreReadAsTheBotSays(t *testing.T) {
	t.Parallel()
	unclear := errors.New("can't be read")
	for name, c := range map[string]struct {
		status   int
		body     string
		accepted bool
		run      trigger.Launched
		err      error
		want     trigger.LaunchError // without a message: a success
	}{
		"accepted": {200, `{"run_id":"r1"}`, true, trigger.Launched{URL: "https://x.example/r1"}, nil, trigger.LaunchError{}},
		"refused": {200, `{"status":"skipped","reason":"the runtime is offline"}`, false, trigger.Launched{}, nil, trigger.LaunchError{
			Message: "returned 200 OK, but answer.accepted is false for this response", Permanent: true, Definite: true, Status: 200, Said: "the runtime is offline",
		}},
		"unclear":            {200, "<html>", false, trigger.Launched{}, unclear, trigger.LaunchError{Message: "returned 200 OK, but can't be read", Status: 200}},
		"an error stays one": {500, "", true, trigger.Launched{}, nil, trigger.LaunchError{Message: "returned 500 Internal Server Error", Status: 500}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, c.body)
			})
			r := request(s.URL)
			r.Judge = func(status int, body []byte) (bool, trigger.Launched, error) {
				require.Equal(t, c.status, status)
				require.Equal(t, c.body, string(body))
				return c.accepted, c.run, c.err
			}
			got, err := newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
			if c.want.Message == "" {
				require.NoError(t, err)
				require.Equal(t, trigger.Launched{RunID: "r1", URL: c.run.URL}, got)
				return
			}
			le := launchError(t, err)
			require.Contains(t, le.Message, c.want.Message)
			c.want.Message = le.Message
			c.want.Host = strings.Split(r.Bot.URL, "/")[2]
			require.Equal(t, c.want, *le)
		})
	}
}

// An answer that repeats the secret names no run.
func TestNoRunHasTheSecret(t *testing.T) {
	t.Parallel()
	s := serve(t, func(http.ResponseWriter, *http.Request) {})
	r := request(s.URL)
	r.Judge = func(int, []byte) (bool, trigger.Launched, error) {
		return true, trigger.Launched{RunID: "run of " + string(testSecret), URL: "https://x.example/?key=" + string(testSecret)}, nil
	}
	got, err := newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, trigger.Launched{}, got)
}

// A bot with a body of its own needs no secret. With one, launches are signed.
func TestOwnBodies(t *testing.T) {
	t.Parallel()
	var got http.Header
	s := serve(t, func(_ http.ResponseWriter, r *http.Request) { got = r.Header })
	h := newHTTP(t, HTTPParams{})
	r := request(s.URL)
	r.Bot.Body, r.Body, r.Secret = `"Hello"`, "Hello", nil
	_, err := h.Launch(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, "text/plain; charset=utf-8", got.Get("Content-Type"))
	require.Empty(t, got.Get(HeaderWebhookSignature))
	r.Bot.Headers = map[string]string{"Content-Type": "text/markdown"}
	r.Secret = testSecret
	_, err = h.Launch(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, []string{"text/markdown"}, got.Values("Content-Type"))
	require.NotEmpty(t, got.Get(HeaderWebhookSignature))
	r.Bot.Body, r.Secret = "", nil
	_, err = h.Launch(t.Context(), r)
	require.ErrorContains(t, err, "the bot has no secret")
}

// A token in the bot's URL is as secret in a response that accepts the launch as in a refusal.
func TestNoRunHasATokenOfTheURL(t *testing.T) {
	t.Parallel()
	const token = "k7Qx9mZp2Lw4Rt8"
	answer := []byte(`{"run_id":"of-` + token + `","url":"https://x.example/hook/` + token + `","state":"running","text":"at ` + token + `"}`)
	for _, bot := range []trigger.BotSpec{
		{URL: "https://x.example/hook/" + token},
		{URL: "https://x.example/" + token + "?k=${secret}"},
		{URL: "https://x.example/hook?k=" + token, Headers: map[string]string{"Authorization": "Bearer ${secret}"}},
		{URL: "https://x.example/hook", StopURL: "https://x.example/stop/" + token},
	} {
		r := &trigger.LaunchRequest{Bot: bot, Secret: testSecret}
		_, run, err := judge(http.StatusOK, answer, r)
		require.NoError(t, err)
		require.Equal(t, trigger.Launched{State: trigger.RunGoing, Text: "at ***"}, run, bot.URL)
		require.Equal(t, "no hook ***", Excerpt("no hook "+token, r), bot.URL)
	}
	const page = "https://x.example/acme/conversations/12"
	r := &trigger.LaunchRequest{Bot: trigger.BotSpec{URL: "https://x.example/conversations?team=acme"}}
	_, run, err := judge(http.StatusOK, []byte(`{"url":"`+page+`"}`), r)
	require.NoError(t, err)
	require.Equal(t, page, run.URL, "words of the URL are no tokens")
}

// A service may repeat a long prompt in its response.
func TestLongResponsesAreRead(t *testing.T) {
	t.Parallel()
	for size, wantErr := range map[int]string{1 << 20: "", successMaxBytes: "only the first 2 MiB of the response are read"} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"prompt":"`+strings.Repeat("x", size)+`","run_id":"r1"}`)
		})
		r := request(s.URL)
		r.Judge = func(_ int, body []byte) (bool, trigger.Launched, error) {
			err := json.Unmarshal(body, &struct{}{})
			return err == nil, trigger.Launched{}, err
		}
		got, err := newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
		if wantErr != "" {
			require.ErrorContains(t, err, wantErr)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, "r1", got.RunID)
	}
}
