package web

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (v *visitor) openTemplate(t *testing.T, name string) *editorPage {
	t.Helper()
	e := &editorPage{t: t, v: v}
	e.load(v.get(t, "/w/acme/templates/"+name+"?board=plan"))
	return e
}

// questions returns the names of the inputs.
func (e *editorPage) questions() (names []string) {
	for _, n := range e.controls() {
		name, _ := attrOf(n, "name")
		names = append(names, name)
	}
	return names
}

// Each template is saved as the page shows it, whatever the board's columns are, and the editor has all of its fields.
func TestEveryTemplateIsSaved(t *testing.T) {
	t.Parallel()
	answers := map[string]string{"people": "eve, li", "person": "eve", "text": "Retrospective", "zone": "Asia/Tokyo"}
	for _, columns := range []string{"Backlog, Ready, In progress, Review, Done", "Открыто, Готово"} {
		s := setup(t)
		v := s.as(t, trigger.RoleEditor)
		v.post(t, "/w/acme/bots/new", "kind", "slack", "name", "channel", "url", "https://slack.example/hook")
		v.post(t, "/w/acme/new-board", "name", "plan", "columns", columns)
		menu := v.get(t, "/w/acme/triggers/new").Body
		for _, template := range gallery.All() {
			require.Contains(t, menu, "/templates/"+template.Name+"?board=plan", "the board that was seen last")
			e := v.openTemplate(t, template.Name)
			for _, name := range e.questions() {
				if answers[name] != "" {
					e.set(name, answers[name])
				}
			}
			if template.Parse().Triggers[0].On.Cards == trigger.CardsPullRequests {
				require.Contains(t, textOf(e.all("id", "says")[0]), "have no cards on the board plan")
			} else {
				require.NotContains(t, textOf(e.all("id", "says")[0]), "Warning")
			}
			require.NotRegexp(t, `is true|\$\{`, textOf(e.all("id", "says")[0]), "its expressions have words")
			require.True(t, e.save(), textOf(e.form))
			for _, example := range template.Parse().Triggers {
				text, err := apply.Subscription{Named: example.Named, SubscriptionSpec: s.savedTrigger(t, example.Name)}.YAML()
				require.NoError(t, err)
				require.Contains(t, e.yaml(), text)
				opened := v.edit(t, example.Name)
				require.Equal(t, text, opened.yaml())
				require.NotContains(t, opened.page.Body, "can only be edited in YAML", example.Name)
				require.NotRegexp(t, `when=|on.schedule=|%24%7B`, opened.shown().Encode(), "no input has CEL, cron or ${")
			}
		}
	}
}

func TestTemplatesFitTheBoard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/new-board", "name", "plan", "columns", "Icebox, Up next, Doing, Ready for review, Shipped")

	stale := v.openTemplate(t, "stale")
	require.Equal(t, []string{"column", "warn", "close", "mark", "label"}, stale.questions())
	require.True(t, stale.set("column", "shipped").save())
	require.Equal(t, "shipped", s.savedTrigger(t, "stale-close").Do.Move)
	v.get(t, "/w/acme/triggers/new?template=stale").shows(t, "stale-close-2", "You may have added this template before")

	review := v.openTemplate(t, "review")
	require.Equal(t, "ready-for-review", review.shown().Get("column"), "a guess is shown")
	require.False(t, review.save())
	review.page.shows(t, "Fill in “Reviewer” first.")
	require.Contains(t, v.edit(t, "new?template=review&person=eve&column=doing").yaml(), "to: doing")

	require.False(t, v.openTemplate(t, "due-tomorrow").set("zone", "Mars").save())
	notify := v.openTemplate(t, "notify")
	require.Contains(t, notify.questions(), "address")
	require.False(t, notify.save())
	require.Equal(t, http.StatusNotFound, v.get(t, "/w/acme/templates/none").Status)
	stored, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, stored, 3)
}

// The last of the template's three triggers can't be saved, or the store's answer to that is lost.
func TestAHalfAddedTemplateIsRemoved(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/new-board", "name", "plan", "columns", "Todo, Done")
	require.True(t, v.openTemplate(t, "stale").save())
	earlier, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	for _, lost := range []bool{false, true} {
		var saves atomic.Int32
		s.Store.On("SubscriptionSave", func(context.Context) error {
			switch {
			case saves.Add(1) != 3:
			case lost:
				s.Store.Lose("SubscriptionSave")
			default:
				return servertest.ErrFault
			}
			return nil
		})
		require.Equal(t, http.StatusServiceUnavailable, v.openTemplate(t, "stale").send("").Status, "lost: %t", lost)
		stored, err := s.Mem.Subscriptions().List(t.Context(), "acme")
		require.NoError(t, err)
		require.ElementsMatch(t, earlier, stored, "lost: %t", lost)
	}
}

func TestTheWeeklyTemplateOpensAnIssueOnAConnectedBoard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/new-board", "name", "plan", "columns", "Todo, Done")
	require.NoError(t, s.Mem.Boards().Delete(t.Context(), "acme", "issues", 1))
	file, err := apply.Parse("triggers.yaml", []byte(`connections:
  - {name: hub, provider: github, server: "`+s.URL+`", board: plan, repositories: [octo/a, octo/b], columns: {open: todo, closed: done}, secret: {env: S}, token: {env: S}}`))
	require.NoError(t, err)
	getenv := func(string) (string, bool) { return "a-secret-of-some-length", true }
	_, err = apply.Apply(t.Context(), file, apply.Params{Store: s.Store, Sealer: s.Sealer, Clock: s.Store, Tenant: "acme", Getenv: getenv})
	require.NoError(t, err)
	e := v.openTemplate(t, "weekly").set("text", "Plan", "repository", "octo/b")
	require.True(t, e.save(), textOf(e.form))
	created := s.savedTrigger(t, "weekly").Do.Create
	require.True(t, created.Issue)
	require.Equal(t, "octo/b", created.Repository)
}

func TestByDefaultTheStaleTemplateDoesNotFireTheDeployTemplate(t *testing.T) {
	t.Parallel()
	for _, connected := range []bool{false, true} {
		s := setup(t)
		v := s.as(t, trigger.RoleEditor)
		v.post(t, "/w/acme/new-board", "name", "plan", "columns", "Backlog, Ready, In progress, Review, Done")
		if connected {
			require.NoError(t, s.Mem.Boards().Delete(t.Context(), "acme", "issues", 1))
			file, err := apply.Parse("triggers.yaml", []byte(`connections: [{name: hub, provider: github, board: plan, columns: {open: backlog, closed: done}, comments: true, secret: {env: S}}]`))
			require.NoError(t, err)
			getenv := func(string) (string, bool) { return "a-secret-of-some-length", true }
			_, err = apply.Apply(t.Context(), file, apply.Params{Store: s.Store, Sealer: s.Sealer, Clock: s.Store, Tenant: "acme", Getenv: getenv})
			require.NoError(t, err)
		}
		stale := v.openTemplate(t, "stale")
		stale.page.shows(t, "It also adds the terminal column")
		require.True(t, stale.save(), textOf(stale.form))
		require.True(t, v.openTemplate(t, "deploy").save())
		require.Equal(t, "dropped", s.savedTrigger(t, "stale-close").Do.Move)
		require.Equal(t, "done", s.savedTrigger(t, "deploy").On.To)

		again := v.openTemplate(t, "stale")
		require.Equal(t, "dropped", again.shown().Get("column"))
		require.NotContains(t, again.page.Body, "It also adds")
		if connected {
			require.Contains(t, v.get(t, "/w/acme/connect/hub/options").Body, `<option value="dropped" selected>`)
		}
	}
}
