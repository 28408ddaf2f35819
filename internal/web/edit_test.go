package web

import (
	"io/fs"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestMergeOf(t *testing.T) {
	t.Parallel()
	type object = map[string]map[string]string
	before := object{"headers": {"a.b": "1", "gone": "1", "both": "1", "same": "1"}}
	mine := object{"headers": {"a.b": "2", "gone": "1", "both": "2", "same": "2"}}
	theirs := object{"headers": {"a.b": "1", "both": "3", "same": "2"}, "args": {"new": "3"}}
	m := mergeOf(before, mine, theirs, func(field string) string { return field })
	require.Len(t, m.contested, 1)
	require.Equal(t, "headers.both", m.contested[0].String())
	var merged object
	require.NoError(t, m.result().decode(&merged))
	require.Equal(t, object{"headers": {"a.b": "2", "both": "2", "same": "2"}, "args": {"new": "3"}}, merged)

	m = mergeOf(before, mine, theirs, func(string) string { return "whole" })
	require.Len(t, m.contested, 3)
	require.Equal(t, flatten(mine), m.result())
}

func (s *site) storedTrigger(t *testing.T, name string) *trigger.Subscription {
	t.Helper()
	stored, err := s.Mem.Subscriptions().Get(t.Context(), "acme", name)
	require.NoError(t, err)
	return stored
}

func TestForms_AConflictHoldsUntilItsLatestVersionWasShown(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	card := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "Door", "todo")
	save := func(body string) { v.submit(t, v.get(t, card+"/edit"), beganField, "body", body) }
	page := v.get(t, card+"/edit")
	save("second")
	page = v.submit(t, page, beganField, "body", "mine")
	page.shows(t, "Theirs second Yours mine")
	save("third")
	page = v.submit(t, page, beganField)
	page.shows(t, "Theirs third Yours mine")
	v.submit(t, page, beganField)
	v.get(t, card+"/edit").shows(t, "Description mine")
}

func TestForms_TheLargestCardCanBeEdited(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	card := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "Door", "todo")
	body := strings.Repeat(`"<`, tracker.BodyMaxBytes/2)
	require.Equal(t, card, v.post(t, card+"/edit", "title", "Door", "body", body).Path)
	require.Equal(t, card, v.submit(t, v.get(t, card+"/edit"), beganField, "title", "Gate").Path)
}

func TestForms_ATriggersStateIsNoConflict(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleEditor)
	e := v.edit(t, "greet").set("event", "commented")
	v.post(t, "/w/acme/triggers/greet/pause")
	skipped := s.storedTrigger(t, "greet") // the scheduler writes such a revision for a skipped time
	skipped.Revision++
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), skipped))
	require.NotContains(t, e.send("").Body, "in the meantime")
	stored := s.storedTrigger(t, "greet")
	require.Equal(t, []tracker.Kind{tracker.KindCommented}, stored.On.Kinds)
	require.NotEmpty(t, stored.PausedBy)

	e = v.edit(t, "greet").set("event", "created")
	v.post(t, "/w/acme/triggers/greet/disable")
	e.send("").shows(t, "Changes made in the meantime were kept (Disabled: yes).")
	stored = s.storedTrigger(t, "greet")
	require.Equal(t, []tracker.Kind{tracker.KindCreated}, stored.On.Kinds)
	require.True(t, stored.Disabled)
}

func TestForms_TwoRulesAreNeverMixed(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	s.applyFile(t, s.token(t, trigger.RoleEditor), `triggers: [{name: tag, on: {board: work}, if: {labels_all: [bug]}, do: {comment: Hello}}]`)
	v := s.as(t, trigger.RoleEditor)
	mine := v.edit(t, "tag").set("do.comment", "Mine")
	require.True(t, v.edit(t, "tag").set("if.labels_all", "idea", "max_per_card", "7").save())
	require.False(t, mine.save())
	mine.page.shows(t, "Has the label Theirs idea Yours bug", "Times per card per day (their change stays) Theirs 7")
	mine.page.shows(t, "Its event, conditions and actions count as one field")
	require.True(t, mine.save())
	stored := s.storedTrigger(t, "tag")
	require.Equal(t, []string{"bug"}, stored.If.LabelsAll)
	require.Equal(t, "Mine", stored.Do.Comment)
	require.Equal(t, new(7), stored.MaxPerCard)
}

func TestForms_ABotKeepsBothEdits(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	const path = "/w/acme/bots/implementer/edit"
	stale := v.get(t, path)
	v.submit(t, stale, "kind", "headers", "X-Team: blue", "rate", "5/s", "safe", "")
	v.submit(t, stale, "kind", "retry_for", "2d").shows(t, "implementer was saved. Changes made in the meantime were kept")
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
	require.NoError(t, err)
	require.Equal(t, []string{"blue", "5/s", "2d"}, []string{bot.Headers["X-Team"], bot.Rate, bot.RetryFor})
	require.Equal(t, trigger.ReplayUnsafe, bot.Replay)

	v.submit(t, v.get(t, path), "kind", "safe", "on")
	stale = v.get(t, path)
	v.submit(t, stale, "kind", "safe", "")
	v.submit(t, stale, "kind", "rate", "9/s").shows(t, "implementer was saved.") // a default that the form spells out is no edit

	stale = v.get(t, path)
	v.submit(t, stale, "kind", "kind", "pull")
	v.submit(t, stale, "kind", "retry_for", "3d").shows(t, "Kind Theirs pull")
}

func TestForms_ARemovedColumnKeepsItsTypedName(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	columns := planBoard(t, s, v)
	stale := v.get(t, planColumns)
	v.submit(t, stale, "add", "do", "remove:review")
	page := v.submit(t, stale, "add", "name:review", "Second look", "name:ready", "Next")
	page.shows(t, "The column “Review” was removed, so it can’t be renamed to “Second look”.", "Save my other changes")
	require.NotContains(t, page.Body, "Theirs")
	require.NotContains(t, page.Body, "replaces it with yours")
	v.submit(t, page, "add")
	require.Equal(t, "Backlog, Next, In progress, Done*", columns())
}

func TestForms_ADeletionKeepsTheText(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	token, v := s.token(t, trigger.RoleEditor), s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "name", "spare", "kind", "http", "url", "http://127.0.0.1:1/")
	v.post(t, "/w/acme/new-board", "name", "old", "columns", "Open, Done")
	card := "/cards/" + s.cardIn(t, token, "Door", "todo")
	const typed = "Typed <with> care"
	forms := []struct{ path, field string }{
		{card + "/edit", "body"}, {card, "body"}, {"/bots/spare/edit", "headers"}, {"/boards/old/columns", "add"}, {"/boards/old/new-card", "title"},
	}
	var pages []seen
	for _, f := range forms {
		pages = append(pages, v.get(t, "/w/acme"+f.path))
	}
	for _, path := range []string{card, "/bots/spare", "/boards/old"} {
		require.Less(t, s.Send(t, token, http.MethodDelete, "/v1/tenants/acme"+path, "*", "").Status, http.StatusMultipleChoices, path)
	}
	for i, f := range forms {
		got := v.submit(t, pages[i], f.field, f.field, typed, "secret", "s3cret")
		assert.Equal(t, http.StatusNotFound, got.Status, f.path)
		got.shows(t, "Your change was not saved", "was deleted in the meantime", "Typed &lt;with&gt; care")
		assert.NotContains(t, got.Body, "Send it again", f.path)
	}
}

func TestForms_ADeletedTriggerCanBeCreatedAgain(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	v := s.as(t, trigger.RoleEditor)
	e := v.edit(t, "greet").set("event", "commented")
	v.post(t, "/w/acme/triggers/greet/delete")
	require.False(t, e.save())
	e.page.shows(t, "this trigger was deleted in the meantime")
	require.True(t, e.save())
	require.Equal(t, []tracker.Kind{tracker.KindCommented}, s.storedTrigger(t, "greet").On.Kinds)
}

func TestForms_AnOutageKeepsTheText(t *testing.T) {
	t.Parallel()
	for _, operation := range []string{"TokenByHash", "ReceiptSave", "CardsWrite"} {
		t.Run(operation, func(t *testing.T) {
			t.Parallel()
			s := setup(t)
			s.work(t)
			v := s.as(t, trigger.RoleEditor)
			page := v.get(t, "/w/acme/boards/work/new-card")
			s.Store.Fail(operation)
			page = v.submit(t, page, "body", "title", "Invoice", "body", "Two\r\nlines")
			require.Equal(t, http.StatusServiceUnavailable, page.Status)
			page.shows(t, "Title Invoice", "Text Two lines")
			s.Store.Heal()
			require.Equal(t, "/w/acme/boards/work", v.submit(t, page, "body").Path)
			require.Equal(t, []string{"Invoice"}, s.titlesOfWork(t))
		})
	}
}

func TestForms_ARejectedAnswerKeepsItsText(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.effect(t, 1, trigger.StateFailed, nil)
	got := s.as(t, trigger.RoleEditor).post(t, "/w/acme/runs/1,greet/answer", "text:1/greet", "Use the cache", "choice", "yes")
	got.shows(t, "Your change was not saved", "Your answer Use the cache")
}

func TestNoErrorPageRepeatsAPassword(t *testing.T) {
	t.Parallel()
	password := regexp.MustCompile(`type="password" name="([^"]+)"|field \S+ "([^"]+)" "[^"]+" "type" "password"`)
	found := 0
	require.NoError(t, fs.WalkDir(files, "templates", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := files.ReadFile(name)
		for _, match := range password.FindAllStringSubmatch(string(text), -1) {
			if field := match[1] + match[2]; field != keptToken { // which keptFields takes out
				assert.Contains(t, secretFields, field, name)
				found++
			}
		}
		return err
	}))
	require.Greater(t, found, 5)
}

func TestForms_AnUnfilledLineIsAnError(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	v := s.as(t, trigger.RoleEditor)
	for _, event := range []string{"is", "enters", eventSweep} {
		lines := []string{"if.labels_all", "if.labels_any", "if.labels_none", "if.assignees", "do.move", "do.unassign", "do.add_labels", "do.due"}
		if event == eventSweep {
			lines = []string{"if.labels_none", "idle", "do.create.title"}
		}
		for _, added := range lines {
			e := v.edit(t, "new?board=work&column=ready").set("event", event, "bot", noBot+"assign", "do.assign", "mona")
			e.preview("add", added)
			e.set("bot", noBot+"comment", "do.comment", "Hello") // another choice drops no line
			require.False(t, e.save(), e.did)
			e.page.shows(t, "Complete or remove the")
			remove := regexp.MustCompile(`value="(drop\.` + added + `[^"]*)"`).FindStringSubmatch(e.page.Body)
			require.NotNil(t, remove, e.did)
			e.preview("press", remove[1])
			require.NotContains(t, e.page.Body, "Complete or remove", e.did)
		}
	}
	stored, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, stored, 1)
}

func TestForms_AnEmptiedLineIsAnError(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	s.applyFile(t, s.token(t, trigger.RoleEditor),
		`triggers: [{name: late, on: {board: work}, if: {columns: [ready], labels_all: [bug]}, for: 2d, do: {move: done, comment: Late}}]`)
	v := s.as(t, trigger.RoleEditor)
	for field, blank := range map[string]string{"if.labels_all": " , ", "for": "", "do.move": "", "do.comment": " "} {
		require.False(t, v.edit(t, "late").set(field, blank).save(), field)
	}
	e := v.edit(t, "late")
	for _, line := range []string{"for", "if.labels_all[0]", "do.move"} {
		e.preview("press", "drop."+line)
	}
	require.True(t, e.save(), e.page.Body)
	stored := s.storedTrigger(t, "late")
	require.Empty(t, stored.For)
	require.Empty(t, stored.If.LabelsAll)
	require.Equal(t, &trigger.CardAction{Comment: "Late"}, stored.Do)
}

func TestARunKeepsItsLinksAfterAnError(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.effect(t, 1, trigger.StateFailed, nil)
	v := s.as(t, trigger.RoleEditor)
	s.pages.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/subscriptions/greet") || strings.HasSuffix(r.URL.Path, "/bots/implementer") {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		s.api.ServeHTTP(w, r)
	})
	page := v.get(t, "/w/acme/runs/1,greet").Body
	require.Contains(t, page, `href="/w/acme/triggers/greet"`)
	require.NotContains(t, page, "(deleted)")
}
