package launch

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The request is compared as a server reads it from the wire. Nothing is sent.
func TestW12_NoCardTextChangesTheShapeOfAURL(t *testing.T) {
	t.Parallel()
	h := newHTTP(t, HTTPParams{})
	joined := func(least int, pieces *rapid.Generator[string]) *rapid.Generator[string] {
		return rapid.Map(rapid.SliceOfN(pieces, least, 3), func(l []string) string { return strings.Join(l, "") })
	}
	text := joined(0, rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{
		"/", ".", "..", "../", `\`, "?", "&", "=", "#", ";", "+", " ", "%", "%2F", "%2e", "@other.example", "//other.example", ":1", "\r\n", "\x00", "\xff",
		"${secret}", "{secret}", "${card.body}",
	})))
	part := joined(1, rapid.SampledFrom([]string{"${card.title}", "${card.title}", "${ true ? card.body : '/?}' }", "${secret}", "a", ".", "%2e", "$", "ü", "|"}))
	sent, refused := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		segments := rapid.SliceOfN(part, 0, 3).Draw(t, "segments")
		values := append(rapid.SliceOfN(part, 0, 2).Draw(t, "values"), "${card.title}")
		spec := trigger.BotSpec{URL: strings.Join(append([]string{"https://desk.example:8443"}, segments...), "/") + "?q=" + strings.Join(values, "&q=")}
		require.Empty(t, botcheck.Check(&spec))
		bot := match.StoredBot(&spec)
		for range 10 {
			card := &tracker.Card{Title: text.Draw(t, "title"), Body: text.Draw(t, "body")}
			body := strings.ReplaceAll(card.Body, "\r\n", "\n") // as expressions see it
			meant := strings.NewReplacer("${card.title}", card.Title, "${ true ? card.body : '/?}' }", body, "${secret}", "0123456789abcdef|", "%2e", ".")
			vanishes := func(s string) bool {
				return strings.Contains(s, "card.") && slices.Contains([]string{"", ".", ".."}, meant.Replace(s))
			}
			stored, err := bot.URLValues(&match.Launch{Event: &trigger.Event{BoardEvent: tracker.BoardEvent{After: card.Snapshot()}}, Card: card}, nil)
			if slices.ContainsFunc(segments, vanishes) {
				require.ErrorContains(t, err, "path segment")
				refused++
				continue
			}
			require.NoError(t, err)
			built, err := h.request(trigger.LaunchRequest{Key: testKey, Bot: spec, Body: "{}", Secret: []byte("0123456789abcdef|"), URLValues: stored})
			require.NoError(t, err)
			var wire strings.Builder
			require.NoError(t, built.Write(&wire))
			got, err := http.ReadRequest(bufio.NewReader(strings.NewReader(wire.String())))
			require.NoError(t, err)
			sent++

			require.Equal(t, []string{"https", "desk.example:8443", "desk.example:8443"}, []string{built.URL.Scheme, built.URL.Host, got.Host})
			path, query, _ := strings.Cut(got.RequestURI, "?")
			gotSegments := strings.Split(path, "/")[1:]
			require.Len(t, gotSegments, max(1, len(segments)))
			for i, want := range segments {
				segment, err := url.PathUnescape(gotSegments[i])
				require.NoError(t, err)
				require.Equal(t, meant.Replace(want), segment)
			}
			require.Len(t, strings.Split(query, "&"), len(values))
			for i, want := range values {
				require.Equal(t, meant.Replace(want), got.URL.Query()["q"][i])
			}
		}
	})
	require.Positive(t, sent)
	require.Positive(t, refused)
}

func TestRequestLinesThatAreRejected(t *testing.T) {
	t.Parallel()
	const fixed = "https://desk.example/a"
	for _, c := range []struct {
		spec trigger.BotSpec
		want string
	}{
		{trigger.BotSpec{URL: "${card.url}"}, "only in its path and query"},
		{trigger.BotSpec{URL: "http${args.s}://desk.example/a"}, "only in its path and query"},
		{trigger.BotSpec{URL: "https://${args.team}.example/a"}, "only in its path and query"},
		{trigger.BotSpec{URL: "https://desk.example${args.path}"}, "only in its path and query"},
		{trigger.BotSpec{URL: "https://desk.example:${args.port}/a"}, "only in its path and query"},
		{trigger.BotSpec{URL: "https:///${args.host}"}, "must have a host"},
		{trigger.BotSpec{URL: fixed + "#${card.name}"}, "fragment"},
		{trigger.BotSpec{URL: fixed + "%${card.title}"}, "must be an absolute"},
		{trigger.BotSpec{URL: fixed + "${card.name"}, "without its closing }"},
		{trigger.BotSpec{URL: fixed + "${'${secret}'}"}, "inside an expression"},
		{trigger.BotSpec{URL: fixed, Method: "CONNECT"}, "method: must be one of POST, PUT, PATCH, DELETE, GET"},
		{trigger.BotSpec{URL: fixed, Method: "GET", Reports: true}, "reports: needs ${report_url}"},
		{trigger.BotSpec{URL: fixed, Reports: true, StopURL: fixed + "${card.name}"}, "stop_url: "},
		{trigger.BotSpec{URL: fixed, Method: "PUT", Kind: trigger.BotSlack}, "method: is only for bots of the kind http"},
		{trigger.BotSpec{URL: fixed + "${card.name}", Kind: trigger.BotSlack}, "no placeholder other than"},
	} {
		found := botcheck.Check(&c.spec)
		require.Len(t, found, 1, c.spec.URL)
		require.ErrorContains(t, found[0], c.want)
	}
}

func TestValuesThatAreNotSent(t *testing.T) {
	t.Parallel()
	h := newHTTP(t, HTTPParams{})
	for value, want := range map[string]string{"": "a query parameter without a name", strings.Repeat("ü", 1400): "longer than 8000 bytes"} {
		spec := trigger.BotSpec{URL: "https://desk.example/?a=1&${x}"}
		_, err := h.request(trigger.LaunchRequest{Key: testKey, Bot: spec, Body: "{}", URLValues: trigger.URLValues{{Expression: "x", Value: value}}})
		require.ErrorContains(t, err, want)
	}
}

func TestMethodsAndTheirBodies(t *testing.T) {
	t.Parallel()
	seen := make(chan string, 1)
	bot := serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		assert.Empty(t, r.TransferEncoding)
		assert.NoError(t, signature.Verify(testSecret, r.Header, body, time.Now(), time.Hour))
		seen <- strings.TrimSpace(r.Method + " " + r.Header.Get("Content-Type") + " " + string(body))
		_, _ = io.WriteString(w, `{"state": "failed"}`)
	})
	h := newHTTP(t, HTTPParams{})
	for want, spec := range map[string]trigger.BotSpec{
		"PUT application/json {}":    {Method: "PUT"},
		"GET":                        {Method: "GET"},
		"DELETE":                     {Method: "DELETE"},
		"DELETE application/json {}": {Method: "DELETE", Body: "{}"},
	} {
		spec.URL = bot.URL
		spec.ToStored()
		run, err := h.Launch(t.Context(), trigger.LaunchRequest{Key: testKey, Bot: spec, Secret: testSecret, Body: "{}"})
		require.NoError(t, err)
		require.Empty(t, run.State, "a record's state is not that of a run")
		require.Equal(t, want, <-seen)
	}
}

func TestW8_ARequestWithoutABodyIsNotRepeated(t *testing.T) {
	t.Parallel()
	var connections atomic.Int32
	addr := serveRaw(t, func(c net.Conn) {
		connections.Add(1)
		in := bufio.NewReader(c)
		_, _ = http.ReadRequest(in)
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		_, _ = in.Peek(1) // the second request is arriving
	})
	h := newHTTP(t, HTTPParams{})
	r := trigger.LaunchRequest{Key: testKey, Bot: trigger.BotSpec{Method: "GET", URL: "http://" + addr}}
	for sent := range 20 { // on a busy machine, a connection may not be reused
		if _, err := h.Launch(t.Context(), r); err != nil {
			require.False(t, launchError(t, err).Definite)
			require.EqualValues(t, sent, connections.Load())
			return
		}
	}
	t.Fatal("each broken request was repeated on another connection")
}

func TestAnotherMethodNeedsTheTokenAgain(t *testing.T) {
	t.Parallel()
	const withToken = "https://desk.example/a?key=${secret}"
	require.False(t, botcheck.KeepsSecret(&trigger.BotSpec{URL: withToken}, &trigger.BotSpec{URL: withToken, Method: "DELETE"}))
	require.True(t, botcheck.KeepsSecret(&trigger.BotSpec{URL: withToken}, &trigger.BotSpec{URL: withToken, Method: "POST"}))
}
