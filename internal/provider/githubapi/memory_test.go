package githubapi_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/launch"
)

// A hostile server's list has long texts, and always another page.
func TestAListTakesLittleMemory(t *testing.T) { // not parallel: it counts what is in use
	tier.Slow(t)
	var page strings.Builder
	for i := range 100 {
		fmt.Fprintf(&page, `,{"id":%d,"full_name":"octo/%d","node_id":"%s"}`, i+1, i, strings.Repeat("x", 80_000))
	}
	body, pages := "["+page.String()[1:]+"]", 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if pages++; pages < 10 {
			w.Header().Set("Link", `<https://x/?page=2>; rel="next"`)
		}
		_, _ = w.Write([]byte(body))
	}))
	defer server.Close()
	transport := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	defer transport.Close()
	before := inUse()
	all, err := githubapi.New(transport, server.URL, githubtest.Token).Repositories(t.Context(), "octo")
	require.NoError(t, err)
	require.Less(t, inUse()-before, int64(20<<20))
	runtime.KeepAlive(all)
}

// answers is a transport whose answers are body.
type answers struct{ body func() io.Reader }

func (a answers) RoundTrip(*http.Request) (*http.Response, error) {
	header := http.Header{"Link": {`<https://x/?page=2>; rel="next"`}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(a.body())}, nil
}

// A hostile server gives many requests long answers at the same time.
func TestLongAnswersAreReadAFewAtATime(t *testing.T) { // not parallel: all clients share the memory
	const part = 2 << 20
	const other = "https://ghe.example.com"
	ask := func(ctx context.Context, server string, rest io.Reader) error {
		c := githubapi.New(answers{func() io.Reader { return io.MultiReader(strings.NewReader(strings.Repeat(" ", part)), rest) }}, server, githubtest.Token)
		_, err := c.Repository(ctx, "octo/hello")
		return err
	}
	reading, end, ended := make(chan bool), make(chan bool), make(chan error)
	for range 8 {
		go func() {
			ended <- ask(t.Context(), other, readFunc(func(p []byte) (int, error) {
				reading <- true
				<-end
				return copy(p, "{}"), io.EOF
			}))
		}()
		<-reading
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	require.Error(t, ask(ctx, other, strings.NewReader("{}")), "there is no memory for another one")
	require.NoError(t, ask(t.Context(), "", strings.NewReader("{}")), "GitHub itself does not wait for others")
	_, err := githubapi.New(answers{func() io.Reader { return strings.NewReader("{}") }}, other, githubtest.Token).Repository(t.Context(), "octo/hello")
	require.NoError(t, err, "short answers need not wait")
	close(end)
	for range 8 {
		require.NoError(t, <-ended)
	}
	require.NoError(t, ask(t.Context(), other, strings.NewReader("{}")))
}

type readFunc func(p []byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// Short answers can be long together.
func TestListsOfAHostileServerEnd(t *testing.T) {
	t.Parallel()
	requests := 0
	ask := func(page func() string) *githubapi.Client {
		requests = 0
		return githubapi.New(answers{func() io.Reader { requests++; return strings.NewReader(page()) }}, "https://ghe.example.com", githubtest.Token)
	}
	events := strings.Repeat(`,{"__typename":"LabeledEvent","createdAt":"2026-12-01T00:00:00Z","label":{"name":"bug"}}`, 100)[1:]
	history := func(more bool) string {
		return fmt.Sprintf(`{"pageInfo":{"hasNextPage":%v,"endCursor":"x"},"nodes":[%s]}`, more, events)
	}
	issue := `,{"number":1,"repository":{"nameWithOwner":"octo/hello"},"history":` + history(true) + `}`
	_, err := ask(func() string {
		if requests == 1 {
			return `{"data":{"nodes":[` + strings.Repeat(issue, 50)[1:] + `]}}`
		}
		return `{"data":{"repository":{"issue":{"history":` + history(requests%50 != 0) + `}}}}`
	}).Recent(t.Context(), make([]string, 50), "", time.Time{})
	require.ErrorContains(t, err, "too many pages")
	require.Less(t, requests, 300)

	requests = 0
	made := githubtest.New(t).App("triggerd", "", "")
	app, err := githubapi.NewApp(answers{func() io.Reader {
		requests++
		return strings.NewReader("[" + strings.Repeat(`,{"id":1,"account":{"login":"octo"}}`, 100)[1:] + "]")
	}}, "https://ghe.example.com", made.ID, made.Key)
	require.NoError(t, err)
	all, err := app.Installations(t.Context())
	require.NoError(t, err)
	require.Len(t, all, 1000)
	_, err = app.Client(t.Context(), "octo")
	require.NoError(t, err)
	require.Equal(t, 11, requests)
}

// A text is cut while it is read, so that no part of the program ever has a longer one.
func TestLongTextsOfAnswersAreCut(t *testing.T) {
	t.Parallel()
	type issue struct {
		Title, Body string
		Labels      []string
	}
	x, smile := strings.Repeat("x", 1<<20), strings.Repeat(`\ud83d\ude00`, 1000)
	for answer, want := range map[string]issue{
		`{"labels":["body","` + x + `"],"title":"` + x + `","body" : "` + x[:65_536] + `"}`: {x[:2000], x[:65_536], []string{"body", x[:2000]}},
		`{"title":"\"` + x + `\"","labels":["\\","` + x[:1999] + `\"y"]}`:                   {`"` + x[:1998], "", []string{`\`, x[:1999] + `"`}},
		`{"title":"` + smile + `","body":"` + smile + `"}`:                                  {strings.Repeat("😀", 167), strings.Repeat("😀", 1000), nil},
		`{"body":null,"title":"` + x + `"}`:                                                 {x[:2000], "", nil},
	} {
		for _, reader := range []io.Reader{strings.NewReader(answer), iotest.OneByteReader(strings.NewReader(answer))} {
			c := githubapi.New(answers{func() io.Reader { return reader }}, "", githubtest.Token)
			is, err := githubapi.Issue[issue](t.Context(), c, "octo/hello", 1)
			require.NoError(t, err)
			require.Equal(t, want, is)
		}
	}
}

// ghinstallation keeps what GitHub says with a token, as long as the App is used.
func TestTheTokensOfAnAppTakeLittleMemory(t *testing.T) { // not parallel: it counts what is in use
	made := githubtest.New(t).App("triggerd", "", "")
	app, err := githubapi.NewApp(byPath(func(path string) string {
		switch {
		case strings.HasSuffix(path, "/access_tokens"):
			return fmt.Sprintf(`{"token":"x","expires_at":"%s","repositories":[{}%s]}`, time.Now().Add(time.Hour).Format(time.RFC3339), strings.Repeat(",{}", 21_800))
		case strings.HasSuffix(path, "/installations"):
			return `[{"id":1,"account":{"login":"octo"}}]`
		}
		return `{"id":1}`
	}), "https://ghe.example.com", made.ID, made.Key)
	require.NoError(t, err)
	before := inUse()
	c, err := app.Client(t.Context(), "octo")
	require.NoError(t, err)
	_, err = c.Repository(t.Context(), "octo/hello")
	require.NoError(t, err)
	require.Less(t, inUse()-before, int64(1<<20))
	runtime.KeepAlive(app)
}

// byPath is a transport whose answers depend on the path.
type byPath func(path string) string

func (f byPath) RoundTrip(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(f(r.URL.Path))), Request: r}, nil
}

// inUse returns how much memory is in use.
func inUse() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
