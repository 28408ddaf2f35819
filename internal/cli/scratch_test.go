package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// scratch is a repository on GitHub or Gitea, whose APIs agree on all that the guide's tests need.
type scratch struct {
	t *testing.T
	// tracker is github or gitea, and page is the repository's URL.
	tracker, page, token string
	network              http.RoundTripper
	// own has the numbers of the items that triggerd may change. It is complete before the server starts.
	own []int64
}

// locate returns the repository's name, and its URL in the API.
func (s *scratch) locate() (name, api string) {
	s.t.Helper()
	named, err := address.Parse(s.page)
	isURL := err == nil && strings.Contains(s.page, "://") && tracker.IsRepo(named.Repository())
	require.True(s.t, isURL, "REPOSITORY must be a URL such as https://HOST/OWNER/NAME")
	switch {
	case s.tracker == "gitea":
		api = named.Server + "/api/v1"
	case named.Server == "https://github.com":
		api = "https://api.github.com"
	default:
		api = named.Server + "/api/v3"
	}
	return named.Repository(), api + "/repos/" + named.Repository()
}

// connect follows the guide up to the connection.
func (s *scratch) connect(page manual.Page) *switchReader {
	s.t.Helper()
	name, _ := s.locate()
	pasteToken(s.t, s.token)
	r := newSwitchReader(s.t, page, s, s.page)
	r.names = strings.NewReplacer(
		"https://git.example.com/octo/hello", s.page,
		"octo/hello", s.page,
		"hello-", tracker.NameFor(path.Base(name))+"-",
		"delete github", "delete "+s.tracker,
	)
	r.run(r.skip("convert"))
	s.t.Log(r.follow(map[string]string{"github": "github connect", "gitea": "connect gitea"}[s.tracker]))
	return r
}

// sweep starts one of the guide's sweeps, instead of waiting for the night.
func (r *switchReader) sweep(name string) {
	r.t.Helper()
	r.run("triggerd triggers run " + r.names.Replace(name) + " --yes")
}

var (
	itemPath = regexp.MustCompile(`/(?:issues|pulls)/([1-9]\d*)`)
	// probePath matches the label that triggerd removes to test its token, and that no item has.
	probePath = regexp.MustCompile(`/labels/(0|triggerd-check-\w+)$`)
)

// RoundTrip implements http.RoundTripper. It blocks the server's writes to other items than the test's own.
func (s *scratch) RoundTrip(request *http.Request) (*http.Response, error) {
	item := itemPath.FindStringSubmatch(request.URL.Path)
	isWrite := item != nil && request.Method != http.MethodGet && !probePath.MatchString(request.URL.Path)
	if isWrite && !slices.ContainsFunc(s.own, func(number int64) bool { return strconv.FormatInt(number, 10) == item[1] }) {
		err := fmt.Errorf("blocked %s %s: the test did not create that item", request.Method, request.URL.Path)
		s.t.Error(err)
		return nil, err
	}
	return s.network.RoundTrip(request)
}

// call sends a person's request about issues, and returns the response's body.
func (s *scratch) call(method, below string, fields map[string]string) []byte {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), wait)
	defer cancel()
	var body bytes.Buffer
	if fields != nil {
		require.NoError(s.t, json.NewEncoder(&body).Encode(fields))
	}
	_, api := s.locate()
	request, err := http.NewRequestWithContext(ctx, method, api+"/issues"+below, &body)
	require.NoError(s.t, err)
	request.Header.Set("Authorization", "Bearer "+s.token)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "triggerd-live-test")
	response, err := s.network.RoundTrip(request)
	require.NoError(s.t, err)
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	require.Less(s.t, response.StatusCode, http.StatusMultipleChoices, "%s %s: %s", method, request.URL, data)
	return data
}

// open creates an issue that triggerd may change.
func (s *scratch) open(title string) int64 {
	s.t.Helper()
	var issue struct{ Number int64 }
	require.NoError(s.t, json.Unmarshal(s.call(http.MethodPost, "", map[string]string{"title": title}), &issue))
	s.own = append(s.own, issue.Number)
	return issue.Number
}

func (s *scratch) closeOwn() {
	s.t.Helper()
	for _, number := range s.own {
		s.call(http.MethodPatch, fmt.Sprintf("/%d", number), map[string]string{"state": "closed"})
	}
}

func (s *scratch) comment(number int64, text string) {
	s.t.Helper()
	s.call(http.MethodPost, fmt.Sprintf("/%d/comments", number), map[string]string{"body": text})
}

func (s *scratch) state(number int64) itemState {
	s.t.Helper()
	var issue struct {
		State         string
		Locked        bool
		LockedOnGitea bool `json:"is_locked"`
		Labels        []struct{ Name string }
	}
	var comments []struct{ Body string }
	require.NoError(s.t, json.Unmarshal(s.call(http.MethodGet, fmt.Sprintf("/%d", number), nil), &issue))
	require.NoError(s.t, json.Unmarshal(s.call(http.MethodGet, fmt.Sprintf("/%d/comments", number), nil), &comments))
	var labels []string
	for _, label := range issue.Labels {
		labels = append(labels, strings.ToLower(label.Name)) // the repository may have another spelling
	}
	slices.Sort(labels)
	state := itemState{closed: issue.State == "closed", locked: issue.Locked || issue.LockedOnGitea, labels: strings.Join(labels, " ")}
	for _, comment := range comments {
		state.warnings += strings.Count(comment.Body, switchWarning)
	}
	return state
}

// await reads an item until it has a state, slowly enough for a rate limit. It calls meanwhile between the reads.
func (s *scratch) await(what string, number int64, want itemState, meanwhile ...func()) {
	s.t.Helper()
	ticker := time.NewTicker(3 * time.Second)
	defer ticker.Stop()
	deadline := time.Now().Add(wait)
	for got := s.state(number); got != want; got = s.state(number) {
		if time.Now().After(deadline) {
			require.Equal(s.t, want, got, "#%d: %s\n%s", number, what, command(s.t, "status").out)
		}
		for _, f := range meanwhile {
			f()
		}
		<-ticker.C
	}
	s.t.Logf("#%d: %s", number, what)
}
