package launch

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const apiToken = "whsec_api+token/of-the-service" // begins as a signing key, and is none

// The secret goes where ${secret} stands, as it is. Such a launch is not signed, and the next
// secret of a rotation stays at home.
func TestTheSecretIsSentWhereItStands(t *testing.T) {
	t.Parallel()
	var got *http.Request
	s := serve(t, func(_ http.ResponseWriter, r *http.Request) { got = r })
	h := newHTTP(t, HTTPParams{})
	r := request(s.URL)
	r.Secret, r.NextSecret = []byte(apiToken), []byte("another-token")
	r.Bot.Headers = map[string]string{"authorization": "Bearer ${secret}", "X-Version": "2023-06-01", "Accept": "application/vnd.github+json"}
	require.Empty(t, botcheck.Check(&r.Bot))
	_, err := h.Launch(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, "Bearer "+apiToken, got.Header.Get("Authorization"))
	require.Equal(t, "2023-06-01", got.Header.Get("X-Version"))
	require.Equal(t, []string{"application/vnd.github+json"}, got.Header.Values("Accept"))
	require.Equal(t, testKey, got.Header.Get(HeaderIdempotencyKey))
	for name := range got.Header {
		require.False(t, strings.HasPrefix(name, "Webhook-"), name)
	}

	r.Bot = trigger.BotSpec{URL: s.URL + "/hooks/${secret}?again=${secret}"}
	require.Empty(t, botcheck.Check(&r.Bot))
	_, err = h.Launch(t.Context(), r)
	require.NoError(t, err)
	require.Equal(t, "/hooks/"+apiToken+"?again="+apiToken, got.RequestURI)
	require.Empty(t, got.Header.Get(HeaderWebhookSignature))

	r.Bot.URL = s.URL
	r.Secret, r.NextSecret = testSecret, nil
	r.Bot.Headers = map[string]string{"X-Team": "blue"}
	_, err = h.Launch(t.Context(), r)
	require.NoError(t, err)
	require.NotEmpty(t, got.Header.Get(HeaderWebhookSignature), "headers without the secret leave the signature")
}

// A bot that refuses may repeat what it got.
func TestASecretThatWasSentIsMasked(t *testing.T) {
	t.Parallel()
	for secret, says := range map[string]string{
		apiToken:                   "no such token: Bearer " + apiToken,
		"abcdefgh":                 "no such token: abcdefgh",
		"bW9uYTpvcGVuLXNlc2FtZQ==": "no user mona:open-sesame, with the password open-sesame",
	} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, says, http.StatusUnauthorized) })
		r := request(s.URL)
		r.Secret = []byte(secret)
		r.Bot.Headers = map[string]string{"Authorization": "Basic ${secret}"}
		_, err := newHTTP(t, HTTPParams{}).Launch(t.Context(), r)
		le := launchError(t, err)
		require.Contains(t, le.Said, "***")
		for _, hidden := range []string{secret, "sesame", "whsec"} {
			require.NotContains(t, le.Said+le.Message, hidden)
		}
	}
}

func TestHeadersThatAreRefused(t *testing.T) {
	t.Parallel()
	for _, good := range []map[string]string{
		nil,
		{"Authorization": "Bearer ${secret}", "anthropic-beta": "experimental-cc-routine-2026-04-01", "anthropic-version": "2023-06-01"},
		{"Content-Type": "text/plain; charset=utf-8", "X-GitHub-Api-Version": "2022-11-28", "X-Org": "550e8400-e29b-41d4-a716-446655440000"},
		{"X-Goog-Api-Key": "${secret}", "Cookie": "a=b; key=${secret}", "X-Partition-Key": "blue"},
	} {
		require.Empty(t, botcheck.Check(&trigger.BotSpec{URL: "https://bot.example/", Headers: good}), "%v", good)
	}
	const hidden = "hid1den2"
	for name, c := range map[string]struct {
		headers     map[string]string
		field, want string
	}{
		"no name":               {map[string]string{"": "x"}, "headers", "letters"},
		"a name with a space":   {map[string]string{hidden + " x": "x"}, "headers", "letters"},
		"a dot":                 {map[string]string{"a.b": "x"}, "headers", "letters"},
		"twice":                 {map[string]string{"X-A": "x", "x-a": "x"}, "headers.x-a", "given twice"},
		"the key":               {map[string]string{"idempotency-key": "x"}, "headers.idempotency-key", "is set by triggerd"},
		"a signature":           {map[string]string{"Webhook-Signature": "x"}, "headers.Webhook-Signature", "is set by triggerd"},
		"the host":              {map[string]string{"Host": "x"}, "headers.Host", "is set by triggerd"},
		"a line break":          {map[string]string{"X-A": hidden + "\r\nX-B: x"}, "headers.X-A", "one line"},
		"nothing":               {map[string]string{"X-A": ""}, "headers.X-A", "one line"},
		"a space at the end":    {map[string]string{"X-A": "x "}, "headers.X-A", "one line"},
		"not ASCII":             {map[string]string{"X-A": "é"}, "headers.X-A", "one line"},
		"an expression":         {map[string]string{"X-A": "${card.title}"}, "headers.X-A", "no placeholder other than ${secret}"},
		"long":                  {map[string]string{"X-A": strings.Repeat("x", 4097)}, "headers.X-A", "at most 4096 bytes"},
		"a token":               {map[string]string{"Authorization": "Bearer " + hidden}, "headers.Authorization", "write ${secret} in its place"},
		"a key":                 {map[string]string{"x-api-key": hidden}, "headers.x-api-key", "write ${secret} in its place"},
		"a token elsewhere":     {map[string]string{"X-A": "sk-" + hidden}, "headers.X-A", "write ${secret} in its place"},
		"a long word elsewhere": {map[string]string{"X-A": strings.Repeat(hidden, 3)}, "headers.X-A", "write ${secret} in its place"},
	} {
		found := botcheck.Check(&trigger.BotSpec{URL: "https://bots.example/", Headers: c.headers})
		var fe *tracker.FieldError
		require.NotEmpty(t, found, name)
		require.ErrorAs(t, found[0], &fe, name)
		require.Equal(t, c.field, fe.Field, name)
		require.Contains(t, fe.Want, c.want, name)
		require.NotContains(t, fe.Error(), hidden, name)
	}
}

func TestATokenInABodyIsRefused(t *testing.T) {
	t.Parallel()
	for body, good := range map[trigger.Template]bool{
		`{"api_key":"sk-live-hid1den2hid1den2"}`:                           false,
		`"Use ghp_hid1den2hid1den2"`:                                       false,
		`{"id":"550e8400-e29b-41d4-a716-446655440000","risk-level1234":1}`: true,
		`"Read https://github.com/octo/hello/blob/main/docs/guide2.md"`:    true,
	} {
		found := botcheck.Check(&trigger.BotSpec{URL: "https://bots.example/", Body: body})
		require.Equal(t, good, len(found) == 0, "%s %v", body, found)
		if !good {
			require.ErrorContains(t, found[0], "body: a credential")
			require.NotContains(t, found[0].Error(), "hid1den2")
		}
	}
}

func TestCheckSecret(t *testing.T) {
	t.Parallel()
	signed := &trigger.BotSpec{URL: "https://bots.example/"}
	header := &trigger.BotSpec{URL: "https://bots.example/", Headers: map[string]string{"X-Api-Key": "${secret}"}}
	path := &trigger.BotSpec{URL: "https://bots.example/hooks/${secret}"}
	for _, c := range []struct {
		bot  *trigger.BotSpec
		text string
		good bool
	}{
		{signed, apiToken, false},
		{header, apiToken, true},
		{path, apiToken, true},
		{signed, "short", false},
		{header, "short", true},
		{path, "T01/B02/x3", true},
		{header, "two words", true},
		{path, "two words", false},
		{header, "hidden\n", false},
		{header, "é", false},
		{path, "a#b", false},
	} {
		err := botcheck.CheckSecret(c.bot, c.text)
		if c.good {
			require.NoError(t, err, "%v %q", c.bot, c.text)
			continue
		}
		var fe *tracker.FieldError
		require.ErrorAs(t, err, &fe, "%v %q", c.bot, c.text)
		require.Equal(t, "secret", fe.Field)
		require.NotContains(t, fe.Error(), c.text)
	}
	require.Error(t, CheckURL("https://${secret}/x"), "the secret chooses no host")
	require.Error(t, CheckURL("https://${secret}.example/x"))
	require.Error(t, CheckURL("https://bots.example/${card.title}"))
}
