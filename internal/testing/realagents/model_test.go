//go:build soak

package realagents_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// The tokens that every response claims.
const (
	inputTokens  = 1200
	outputTokens = 80
)

// step is one response of the model: a message, a tool call, or both.
type step struct {
	say string
	// write is a file in the worktree that gets the content.
	write, content string
	// replaces, if set, is the line of that file that the content replaces.
	replaces string
	// plan is the only item of a list of things to do.
	plan string
	// run is a shell command. Codex asks to run it outside its sandbox.
	run string
	// ask is a question for triggerd's MCP tool.
	ask string
	// describe has the arguments for its tool describe_change.
	describe object
	// reject responds with blockedText and the status, by default 400.
	reject bool
	status int
}

const blockedText = "Output blocked by content filtering policy"

var (
	instructionText = regexp.MustCompile(`rules of \w+\.md`)
	playName        = regexp.MustCompile(`play:(\w+)`)
	worktreePath    = regexp.MustCompile(`/home/[\w./-]+\.worktrees/home/agent/[\w.-]*\w`)
)

// The roles of a conversation's entries. The APIs have several names for the model's own.
const (
	roleUser   = "user"
	roleResult = "result"
)

type entry struct{ role, text string }

// request is what an agent has sent, in any API.
type request struct {
	entries []entry
	tools   []string
	// dir is the worktree that the request mentions.
	dir string
	// model contains the name of the model.
	model string
	// instructions names the instruction files whose text it has.
	instructions []string
	// hasImage is set if it has a PNG, and confined if the agent is in the runner's sandbox.
	hasImage, confined bool
}

// has reports whether an entry of a role contains a text.
func (r request) has(role, text string) bool {
	return slices.ContainsFunc(r.entries, func(e entry) bool { return e.role == role && strings.Contains(e.text, text) })
}

// position returns the play and the number of its steps that are done.
func (r request) position() (play string, done int) {
	for _, e := range r.entries {
		if names := playName.FindAllStringSubmatch(e.text, -1); e.role == roleUser && names != nil {
			play = names[len(names)-1][1]
			done = 0
		} else if e.role == roleResult {
			done++
		}
	}
	return play, done
}

type object = map[string]any

// vendorBody is the body of a request to one vendor's API.
type vendorBody interface {
	request() request
	// respond returns a response as a stream of events, and whole.
	respond(r request, s step) (events []object, whole object)
	// limit returns the body of a 429.
	limit() object
}

// model is a scripted model behind the APIs of Anthropic, OpenAI and Google.
type model struct {
	url        string
	retryAfter string
	// limited makes every response a 429.
	limited atomic.Bool
	// confined keeps Codex from asking to leave a sandbox of its own.
	confined atomic.Bool
	// decide replaces the plays, if it is set.
	decide atomic.Pointer[func(request) step]

	mu       sync.Mutex
	plays    map[string][]step
	requests []request // those that offer tools
}

func startModel(t *testing.T, p program) *model {
	t.Helper()
	m := &model{plays: make(map[string][]step), retryAfter: p.retryAfter}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	m.url = server.URL
	return m
}

// script defines a play. The last "play:NAME" in the user's messages selects one, and the number of tool results
// after that message selects its step.
func (m *model) script(play string, steps ...step) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plays[play] = steps
}

func (m *model) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	var body vendorBody
	switch path := strings.ToLower(r.URL.Path); {
	case r.Header.Get("Upgrade") != "": // Codex then does without a WebSocket
		w.WriteHeader(http.StatusUpgradeRequired)
		return
	case strings.Contains(path, "count"):
		_ = json.NewEncoder(w).Encode(object{"input_tokens": inputTokens, "totalTokens": inputTokens})
		return
	case strings.HasSuffix(path, "/messages"):
		body = &anthropicBody{}
	case strings.HasSuffix(path, "/responses"):
		body = &openAIBody{}
	case strings.HasSuffix(path, "generatecontent"):
		body = &googleBody{}
	default:
		http.NotFound(w, r)
		return
	}
	raw, _ := io.ReadAll(r.Body)
	var options struct {
		Stream bool
		Model  string
	}
	if json.Unmarshal(raw, body) != nil || json.Unmarshal(raw, &options) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	req := body.request()
	req.dir = string(worktreePath.Find(raw))
	req.model = cmp.Or(options.Model, r.URL.Path)
	req.hasImage = bytes.Contains(raw, []byte("iVBORw0KGgo"))
	req.instructions = instructionText.FindAllString(string(raw), -1)
	req.confined = m.confined.Load()
	next := m.next(req)
	if next.reject {
		w.WriteHeader(cmp.Or(next.status, http.StatusBadRequest))
		_ = json.NewEncoder(w).Encode(object{"type": "error", "error": object{"type": "invalid_request_error", "message": blockedText}})
		return
	}
	if m.limited.Load() {
		if m.retryAfter != "" {
			w.Header().Set("Retry-After", m.retryAfter)
		}
		w.WriteHeader(http.StatusTooManyRequests)
		_ = json.NewEncoder(w).Encode(body.limit())
		return
	}
	events, whole := body.respond(req, next)
	if !options.Stream && !strings.Contains(r.URL.Path, ":stream") {
		_ = json.NewEncoder(w).Encode(whole)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	for _, event := range events {
		if kind, ok := event["type"]; ok {
			fmt.Fprintf(w, "event: %s\n", kind)
		}
		fmt.Fprintf(w, "data: %s\n\n", asJSON(event))
	}
}

// next records a request, and returns its step. A request without tools asks for a title or the like.
func (m *model) next(r request) step {
	if len(r.tools) == 0 {
		return step{say: "A title"}
	}
	play, done := r.position()
	m.mu.Lock()
	m.requests = append(m.requests, r)
	steps := m.plays[play]
	m.mu.Unlock()
	if decide := m.decide.Load(); decide != nil {
		return (*decide)(r)
	}
	if len(steps) == 0 {
		return step{say: "The prompt names no play."}
	}
	return steps[min(done, len(steps)-1)]
}

// forget drops the requests so far.
func (m *model) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests = nil
}

// saw reports whether the model has received a request that matches.
func (m *model) saw(match func(request) bool) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.requests, match)
}

// sawResult reports whether a tool's result has contained a text.
func (m *model) sawResult(text string) bool {
	return m.saw(func(r request) bool { return r.has(roleResult, text) })
}

// String returns the end of each entry of the latest conversation.
func (m *model) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var out strings.Builder
	for _, r := range m.requests[max(0, len(m.requests)-1):] {
		for _, e := range r.entries {
			fmt.Fprintf(&out, "%s: %q\n", e.role, e.text[max(0, len(e.text)-1000):])
		}
	}
	return out.String()
}

func asJSON(v any) string {
	raw, _ := json.Marshal(v)
	return string(raw)
}
