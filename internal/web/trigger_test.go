package web

import (
	"html"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hidden returns the value of a hidden input.
func (got *seen) hidden(t *testing.T, name string) string {
	t.Helper()
	m := regexp.MustCompile(`name="` + name + `" value="([^"]*)"`).FindStringSubmatch(got.Body)
	require.NotNil(t, m, name)
	return html.UnescapeString(m[1])
}

// createCard creates a card on the board of acme.
func (s *site) createCard(t *testing.T, token, column, title, labels string) {
	t.Helper()
	body := `{"board":"issues","column":"` + column + `","title":"` + title + `","labels":[` + labels + `]}`
	require.Equal(t, http.StatusCreated, s.Send(t, token, http.MethodPost, "/v1/tenants/acme/cards", "", body).Status)
}

func TestAnEmptyBuilderBecomesATriggerThatFires(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	editorPage, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.createCard(t, token, "todo", "Earlier", `"ship-it"`)
	s.createCard(t, token, "todo", "Almost", `"docs"`)
	got := editorPage.get(t, "/w/acme/triggers")
	require.Contains(t, got.Body, "No triggers yet")
	got = editorPage.get(t, "/w/acme/triggers/new")
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	require.Contains(t, got.Body, `<option value="todo">To do</option>`)
	require.Contains(t, got.Body, `<option value="ship-it">`, "a label in use")
	require.Contains(t, got.Body, "Choose a column or a label")

	sentence := []string{"event", "is", "base", got.hidden(t, "base"), "if.columns", "todo", "if.labels_all", "ship-it", "bot", servertest.BotID, "spend", "*"}
	got = editorPage.post(t, withForecast("/w/acme/triggers/new/preview"), sentence...)
	require.Equal(t, http.StatusOK, got.Status)
	require.Contains(t, got.Body, "would have fired for <b>1 card</b>")
	require.Contains(t, got.Body, "It has no ship-it")
	require.Contains(t, got.Body, "- name: ship-it-implementer\n  on: {board: issues}\n  if: {columns: [todo], labels_all: [ship-it]}\n  bot: implementer\n  consume: [ship-it]\n")
	_, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "ship-it-implementer")
	require.ErrorIs(t, err, tracker.ErrNotFound, "a preview saves nothing")

	got = editorPage.post(t, "/w/acme/triggers/new", sentence...)
	require.Equal(t, "/w/acme/triggers", got.Path, got.Body)
	require.Contains(t, got.Body, `When a card in <b>To do</b> has <span class="label armed">ship-it</span>, launch <b>implementer</b> and consume the label`)
	require.Contains(t, got.Body, "Created ship-it-implementer.")
	s.createCard(t, token, "todo", "Later", `"ship-it"`)
	require.Contains(t, servertest.Recv(t, s.Launched).Body, "Later")
	servertest.Recv(t, s.Settled)
	require.Empty(t, s.Launched, "the earlier card does not count")

	// The same sentence again gets another name.
	editorPage.post(t, "/w/acme/triggers/new", sentence...)
	_, err = s.Mem.Subscriptions().Get(t.Context(), "acme", "ship-it-implementer-2")
	require.NoError(t, err)
}

func TestTheBuilderShowsWhatIsRefused(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editorPage := s.as(t, trigger.RoleEditor)
	form := []string{"event", "is", "if.columns", "todo", "bot", servertest.BotID, "when", "card.titel == \"<b>\"", "name", "My Trigger"}
	for _, path := range []string{"/w/acme/triggers/new", "/w/acme/triggers/new/preview"} {
		got := editorPage.post(t, path, form...)
		require.Contains(t, got.Body, `card.titel == &#34;&lt;b&gt;&#34;</textarea>`, "what was typed stays")
		require.Regexp(t, `id="wrong-when">.*titel`, got.Body)
		require.Contains(t, got.Body, "Correct the marked field first.")
		require.Contains(t, got.Body, `value="My Trigger"`)
	}
	require.Equal(t, http.StatusUnprocessableEntity, editorPage.post(t, "/w/acme/triggers/new", form...).Status)
	got := editorPage.post(t, "/w/acme/triggers/new", "event", "is", "if.columns", "todo", "bot", servertest.BotID, "max_per_card", "many")
	require.Contains(t, got.Body, "must be a whole number")
	require.Contains(t, got.Body, `value="many"`)
	got = editorPage.post(t, "/w/acme/triggers/new", "event", "is", "if.columns", "todo", "bot", servertest.BotID, "name", "new")
	require.Contains(t, got.Body, "The name can’t be new")
	got = editorPage.post(t, "/w/acme/triggers/new", "event", "is", "if.columns", "todo")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status, "no bot")
}

func TestTwoPeopleEditATrigger(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	first, second := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleEditor)
	const at = "/w/acme/triggers/greet"
	read := first.get(t, at)
	save := func(v *visitor, more ...string) seen {
		return v.post(t, at, append([]string{"base", read.hidden(t, "base"), "etag", read.hidden(t, "etag"), beganField, read.hidden(t, beganField), "event", "created", "bot", servertest.BotID}, more...)...)
	}
	require.Equal(t, "/w/acme/triggers", save(first, "if.labels_all", "a").Path)
	got := save(second, "if.labels_all", "b")
	require.Equal(t, at, got.Path)
	require.Contains(t, got.Body, "Mona has changed it since you read it")
	require.Contains(t, got.Body, `value="b"`)
	require.Equal(t, "/w/acme/triggers", save(second, "if.labels_all", "b", seenField, got.hidden(t, seenField)).Path)
	sub, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "greet")
	require.NoError(t, err)
	require.Equal(t, []string{"b"}, sub.If.LabelsAll)
}

func TestButtonsOfATrigger(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.run(t)
	editorPage, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	const at = "/w/acme/triggers/greet"
	sub := func() *trigger.Subscription {
		sub, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "greet")
		require.NoError(t, err)
		return sub
	}
	editorPage.post(t, at+"/pause")
	require.True(t, sub().Paused)
	require.Contains(t, editorPage.get(t, at).Body, "mona paused it. Its launches are held")
	require.Contains(t, editorPage.get(t, "/w/acme/triggers").Body, "Paused")
	editorPage.post(t, at+"/resume")
	require.False(t, sub().Paused)
	editorPage.post(t, at+"/disable")
	require.True(t, sub().Disabled)
	require.Contains(t, editorPage.get(t, at).Body, "It is disabled")
	editorPage.post(t, at+"/enable")
	require.False(t, sub().Disabled)

	s.createCard(t, s.token(t, trigger.RoleEditor), "todo", "Run me", "")
	servertest.Recv(t, s.Launched)
	editorPage.post(t, at+"/run", "card", "issues-1")
	require.Contains(t, servertest.Recv(t, s.Launched).Body, "Run me")
	req := editorPage.form(t, at+"/run", "card", "issues-9")
	req.Header.Set("Referer", s.URL+at)
	require.Contains(t, editorPage.do(t, req).Body, "not found")

	require.NotContains(t, viewer.get(t, at).Body, "formaction", "a viewer sees no buttons that change things")
	require.NotContains(t, viewer.get(t, "/w/acme/triggers").Body, "New trigger")
	viewer.post(t, at+"/pause")
	require.False(t, sub().Paused)
	require.Equal(t, http.StatusNotFound, viewer.get(t, "/w/acme/triggers/nothing").Status)

	require.Equal(t, "/w/acme/triggers", editorPage.post(t, at+"/delete").Path)
	require.Equal(t, http.StatusNotFound, editorPage.get(t, at).Status)
}

func TestScheduleInTheBuilder(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editorPage := s.as(t, trigger.RoleEditor)
	form := []string{"event", "schedule", "days", "1-5", "time", "07:00", "on.zone", "Europe/Berlin", "bot", servertest.BotID, "name", "digest"}
	got := editorPage.post(t, withForecast("/w/acme/triggers/new/preview"), form...)
	require.Contains(t, got.Body, "Next times")
	require.Contains(t, got.Body, ">07:00</span>")
	got = editorPage.post(t, "/w/acme/triggers/new/preview", "event", "schedule", "on.zone", "Mars", "bot", servertest.BotID)
	require.Contains(t, got.Body, "must be the name of a time zone")
	got = editorPage.post(t, "/w/acme/triggers/new", form...)
	require.Contains(t, got.Body, "Every weekday at <b>07:00</b> in Berlin, launch <b>implementer</b>")
	require.Contains(t, got.Body, "Next <time")
	require.Contains(t, editorPage.get(t, "/w/acme/triggers/digest").Body, "Run it now")
}

func TestStatusOfTriggers(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	viewer := s.as(t, trigger.RoleViewer)
	row := func(seq int64, state trigger.State, outcome trigger.Outcome) {
		at := s.Mem.Now().Add(-time.Hour)
		_, err := s.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
			ID: trigger.EffectID(trigger.EventID("acme", seq), "greet"), TenantID: "acme", Kind: trigger.KindLaunch, State: state, Outcome: outcome, SubscriptionID: "greet",
			BotID: servertest.BotID, EventSeq: seq, CreatedAt: at, UpdatedAt: at,
		}})
		require.NoError(t, err)
	}
	for i, c := range []struct {
		state   trigger.State
		outcome trigger.Outcome
		says    string
	}{
		{"", "", "Not fired yet"},
		{trigger.StateDone, trigger.OutcomeLaunched, "All started"},
		{trigger.StateDone, trigger.OutcomeOneShotSpent, "1 of 2 skipped"},
		{trigger.StateDiscarded, "", "2 of 3 skipped"},
		{trigger.StateWaiting, "", "1 waiting"},
		{trigger.StateHeld, "", "1 held"},
		{trigger.StateReconcile, "", "1 unconfirmed"},
		{trigger.StateFailed, "", "1 failed"},
		{"", "", "attention?kind=failed&amp;bot=implementer"},
	} {
		if c.state != "" {
			row(int64(i), c.state, c.outcome)
		}
		require.Contains(t, viewer.get(t, "/w/acme/triggers").Body, c.says)
	}
}

func TestAnEmptyTriggerIsRefused(t *testing.T) {
	t.Parallel()
	got := setup(t).as(t, trigger.RoleEditor).post(t, "/w/acme/triggers/new", "event", "is", "bot", servertest.BotID)
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, "Choose a column or a label.")
}

func TestFeedInTheBuilder(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editorPage := s.as(t, trigger.RoleEditor)
	require.Contains(t, editorPage.post(t, "/w/acme/triggers/new/preview", "event", "feed").Body, "Choose a service")
	got := editorPage.post(t, "/w/acme/triggers/new", "event", "feed", "if.labels_all", "bug", "bot", servertest.BotID, "name", "sync")
	require.Contains(t, got.Body, "When a keyed card changes, send its state to <b>implementer</b>")
	stored, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "sync")
	require.NoError(t, err)
	require.Equal(t, trigger.SubscriptionSpec{Feed: true, BotID: stored.BotID}, stored.SubscriptionSpec)

	page := editorPage.get(t, "/w/acme/triggers/sync").Body
	require.Contains(t, page, "Run it for all matching cards")
	for _, absent := range []string{"row-approve", "row-limits", "row-when", "row-then", "can only be edited in YAML"} {
		require.NotContains(t, page, absent)
	}

	require.True(t, editorPage.edit(t, "sync").set("compact", "on").save())
	require.True(t, editorPage.edit(t, "sync").set("title", "Sync").save())
	require.True(t, s.savedTrigger(t, "sync").Compact, "an edit keeps it")
	require.NotContains(t, editorPage.edit(t, "sync").set("event", "schedule").yaml(), "compact")
	require.True(t, editorPage.edit(t, "sync").set("compact", "").save())
	require.False(t, s.savedTrigger(t, "sync").Compact)
}
