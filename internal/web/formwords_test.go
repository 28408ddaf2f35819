package web

import (
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// apiPaths has the fields of triggers, bots, connections and cards whose names are no ordinary words.
var apiPaths = sync.OnceValue(func() map[string]bool {
	paths := make(map[string]bool)
	var walk func(prefix string, t reflect.Type)
	walk = func(prefix string, t reflect.Type) {
		if t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
			name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
			paths[name] = strings.Contains(name, "_")
			paths[prefix+name] = strings.ContainsAny(prefix+name, "._")
			walk(prefix+name+".", t.Field(i).Type)
		}
	}
	for _, spec := range []any{trigger.SubscriptionSpec{}, trigger.BotSpec{}, trigger.HookSpec{}, api.CardEditBody{}} {
		walk("", reflect.TypeOf(spec))
	}
	return paths
})

var apiNotation = regexp.MustCompile("\\[[aA]-[zZ]|`reports|has do\\b|subscription|\\bbody\\.\\w|\\w\\[\\d+\\]")

// apiWordsIn returns the field paths, patterns and other notation of the API in a text.
func apiWordsIn(text string) []string {
	found := apiNotation.FindAllString(text, -1)
	for _, word := range regexp.MustCompile(`\w+(\.\w+)*`).FindAllString(text, -1) {
		if apiPaths()[strings.ToLower(word)] {
			found = append(found, word)
		}
	}
	return found
}

// Every message of the checks that forms reach has words for each field that it names.
func TestFormWords_CoverTheMessages(t *testing.T) {
	t.Parallel()
	// The editor has its own words for the first two. The others are no messages, or about fields without an input.
	own := regexp.MustCompile(`has do$|^is empty: give|\[a-z0-9-\]$|event\.(kind|id|each|when)\b|auth_header`)
	checked := 0
	for _, pattern := range []string{
		"../manage/config/*.go", "../../pkg/tracker/validate.go", "../../pkg/tracker/blockers.go", "../rule/botcheck/*.go",
		"../../pkg/trigger/match/*.go", "../api/connect.go", "../api/blockers.go", "../api/tokens.go", "../manage/lint/*.go",
	} {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		for _, path := range slices.DeleteFunc(files, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			for _, message := range slices.DeleteFunc(messagesOf(t, path), own.MatchString) {
				if words := editor.FormWords("", message); len(apiWordsIn(words)) > 0 {
					t.Errorf("%s: %q needs a label for %v", path, words, apiWordsIn(words))
				}
				checked++
			}
		}
	}
	require.Greater(t, checked, 200)
}

// messagesOf returns the texts in a Go file that may be messages about fields.
func messagesOf(t *testing.T, path string) (texts []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field: // its tag
			return false
		case *ast.CallExpr:
			f, ok := n.Fun.(*ast.SelectorExpr)
			return !ok || !slices.Contains([]string{"Errorf", "New", "Msg"}, f.Sel.Name)
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil && strings.Count(text, " ") > 1 {
				texts = append(texts, text)
			}
		}
		return true
	})
	return texts
}

func TestForms_SayWhatIsWrongInTheirOwnWords(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s, v := editorSite(t, 2)
	card := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "One", "todo")
	long := strings.Repeat("x", 300)
	for want, form := range map[string][]string{
		"Choose an action or a bot.":                {"triggers/new", "if.labels_all", "a"},
		"Choose the board that these":               {"triggers/rich-2", "base", `{"event":"is","chosen_bot":"coder","columns":["gone"]}`, "etag", "*"},
		"implementer does not report its runs":      {"triggers/new", "if.labels_all", "a", "bot", "implementer", "then.stopped.comment", "x"},
		"has a label that “Add labels” adds":        {"triggers/new", "if.labels_all", "a", "bot", noBot, "do.add_labels", "a", "do.remove_labels", "a"},
		"A duration needs a state that lasts":       {"triggers/new", "if.labels_all", "a", "bot", "coder", "for", "1h", "on.actors", "mona"},
		"must match the form of task_2":             {"triggers/new", "if.labels_all", "a", "bot", "coder", "arg", "a b", "value", "x"},
		"must have different names":                 {"triggers/new", "if.labels_all", "a", "bot", "coder", "arg", "a", "value", "x", "arg", "a", "value", "y"},
		"can be used only with “What happens”":      {"triggers/new", "bot", "coder", "when", `event.kind == "x"`},
		"Headers is set by triggerd":                {"bots/new", "kind", "http", "name", "b", "url", "https://bot.example", "headers", "Host: x"},
		"Branch is required with “Workflow”":        {"bots/new", "kind", "github", "name", "b", "github.repository", "a/b", "github.workflow", "a.yml", "github.ref", ""},
		"Labels must have a length of at most":      {"boards/plan/new-card", "title", "T", "column", "ready", "labels", long},
		"Columns must have at most":                 {"new-board", "name", "b", "columns", strings.Join(strings.Split(manyLetters(101), ""), ",")},
		"Blocker: no card on this board has this":   {card + "/blockers", "add", "No such title"},
		"Blocker: must be an issue":                 {card + "/blockers", "add", "?"},
		"What you added: must have a length of at ": {card + "/labels", "add", long},
	} {
		got := v.post(t, "/w/acme/"+strings.TrimPrefix(form[0], "/w/acme/"), form[1:]...)
		doc, err := html.Parse(strings.NewReader(got.Body))
		require.NoError(t, err)
		page := &editorPage{doc: doc}
		var texts strings.Builder
		for _, n := range slices.Concat(page.all("class", "error"), page.all("role", "alert"), page.all("id", "say")) {
			texts.WriteString(textOf(n))
		}
		said := texts.String()
		if !strings.Contains(said, want) || len(apiWordsIn(said)) > 0 {
			t.Errorf("want %q, got %q", want, said)
		}
	}
}

func TestBlockers_ByTitle(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	card := "/w/acme/cards/" + s.cardIn(t, token, "One", "todo")
	for _, title := range []string{"Add the schema", "Twice", "Twice"} {
		s.cardIn(t, token, title, "todo")
	}
	v.post(t, card+"/blockers", "add", "twice").shows(t, "several cards have this title")
	v.post(t, card+"/blockers", "add", "add the Schema").shows(t, "Blocked by issues-2")
}

// A bot's form keeps the fields that it has no input for, and names them.
func TestBotForm_KeepsWhatItCannotShow(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	for name, c := range map[string]struct{ spec, kept string }{
		"http":   {`"url":"https://bot.example","reports":true,"stop_url":"https://bot.example/stop","max_running":3,"replay":"unsafe"`, "stop_url: https://bot.example/stop"},
		"github": {`"kind":"github","secret":"a-token-of-some-length","github":{"repository":"a/b","event":"go"},"reports":true,"retry_runs":2`, "github.event: go, reports: true"},
		"echo":   {`"kind":"echo","max_running":2`, "max_running: 2"},
		"pull":   {`"kind":"pull","retry_for":"2h","route":"actor","may":["read"]`, "retry_for: 2h"},
	} {
		var was, is api.Bot
		s.do(t, token, http.MethodPost, "/bots", `{"name":"`+name+`",`+c.spec+`}`, nil)
		s.do(t, token, http.MethodGet, "/bots/"+name, "", &was)
		page := v.get(t, "/w/acme/bots/"+name+"/edit")
		page.shows(t, "are kept: "+c.kept)
		v.submit(t, page, "kind").shows(t, name+" was saved")
		s.do(t, token, http.MethodGet, "/bots/"+name, "", &is)
		require.Equal(t, was.BotSpec, is.BotSpec)
	}
	v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "local", "secret", "typed for another kind").shows(t, "local was created")
}

// manyLetters returns n different letters.
func manyLetters(n int) string {
	letters := make([]rune, n)
	for i := range letters {
		letters[i] = '一' + rune(i)
	}
	return string(letters)
}
