package web

import (
	"encoding/json"
	"html"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// savedTrigger returns a trigger as the API shows it, with names instead of ids.
func (s *site) savedTrigger(t *testing.T, name string) (spec trigger.SubscriptionSpec) {
	t.Helper()
	got := s.Send(t, s.token(t, trigger.RoleEditor), http.MethodGet, "/v1/tenants/acme/subscriptions/"+name, "", "")
	require.Equal(t, http.StatusOK, got.Status)
	require.NoError(t, json.Unmarshal([]byte(got.Body), &spec))
	return spec
}

func TestBuilderAsksForTheBoardFirst(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	page := v.get(t, "/w/acme/triggers/new")
	require.Regexp(t, `(?s)name="on.board".*name="if.columns".*<option value="review">`, page.Body)
	for event, kinds := range map[string][]tracker.Kind{"succeeded": {trigger.KindRunSucceeded}, "failed": {trigger.KindRunFailed, trigger.KindRunLost}} {
		require.Contains(t, page.Body, `<option value="`+event+`">`)
		v.submit(t, page, "base", "name", event, "event", event, "bot", noBot+"move", "do.move", "review")
		saved := s.savedTrigger(t, event)
		require.Equal(t, "plan", saved.On.BoardID)
		require.ElementsMatch(t, kinds, saved.On.Kinds)
	}
}

// manualBots returns the bots of the manual's recipes.
func manualBots(t *testing.T) (bots []apply.Bot) {
	t.Helper()
	for _, block := range manual.Read(t, "docs/recipes.md").Blocks {
		if block.Language != "yaml" {
			continue
		}
		var tree any
		require.NoError(t, yaml.Unmarshal([]byte(block.Text), &tree))
		text, err := json.Marshal(tree)
		require.NoError(t, err)
		var file struct{ Bots []apply.Bot }
		require.NoError(t, json.Unmarshal(text, &file))
		bots = append(bots, file.Bots...)
	}
	return bots
}

// Each recipe's form, with only a secret added, creates the bot that the manual describes.
func TestRecipesMatchTheManual(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	menu := v.get(t, "/w/acme/bots/new").Body
	services := 0
	for _, want := range manualBots(t) {
		if want.Kind == trigger.BotPull {
			continue
		}
		services++
		require.Contains(t, menu, "?recipe="+want.Name+`"`)
		got := v.submit(t, v.get(t, "/w/acme/bots/new?recipe="+want.Name), "secret", "secret", "tok-en-4711-4711")
		require.Equal(t, "/w/acme/bots/"+want.Name, got.Path, got.Body)
		v.submit(t, v.get(t, got.Path+"/edit"), "secret")
		bot, err := s.Mem.Bots().Get(t.Context(), "acme", want.Name)
		require.NoError(t, err)
		want.ToStored()
		require.Equal(t, want.BotSpec, bot.BotSpec)
	}
	require.Len(t, recipes().Services, services)
}

func TestNewBotOffersEachAgent(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	newBot := html.UnescapeString(v.get(t, "/w/acme/bots/new").Body)
	created := html.UnescapeString(v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "My Own").Body)
	for name, title := range map[string]string{"claude": "Claude Code", "codex": "Codex", "gemini": "Gemini CLI", "opencode": "opencode"} {
		require.Contains(t, newBot, ">triggerd bots run --bot agent --agent "+name+" --pull-request ")
		require.Contains(t, created, ">triggerd bots run --bot my-own --agent "+name+" --pull-request ")
		require.Contains(t, newBot, "<b>"+title+"</b>")
	}
}

func TestBotBody(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "kind", "http", "name", "own", "url", "http://127.0.0.1:1")
	edit := func(typed string) seen { return v.submit(t, v.get(t, "/w/acme/bots/own/edit"), "body", "body", typed) }
	for typed, want := range map[string]trigger.Template{
		"{\r\n \"a\": \"${card.title}\" }": `{"a":"${card.title}"}`,
		"[bot] ${card.title}\r\nGo":        `"[bot] ${card.title}\nGo"`,
		" ":                                "",
	} {
		edit(typed)
		bot, err := s.Mem.Bots().Get(t.Context(), "acme", "own")
		require.NoError(t, err)
		require.Equal(t, want, bot.Body)
	}
	for typed, message := range map[string]string{"{a: 1,}": "The body is not valid JSON", "${card.nothing}": "nothing"} {
		got := edit(typed)
		require.Equal(t, http.StatusUnprocessableEntity, got.Status)
		require.Contains(t, got.Body, typed+"</textarea>")
		require.Regexp(t, `id="wrong-body">.*`+message, got.Body)
	}
	deep := strings.Repeat("[", 201) + strings.Repeat("]", 201)
	for _, typed := range []string{deep, `"` + deep + `"`, `{"a":` + deep + "}"} {
		require.Regexp(t, `id="wrong-body">.*more than 200 nested levels`, edit(typed).Body)
	}
}
