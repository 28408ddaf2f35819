package web

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// work makes the board "work", with a column whose label ship-it starts the implementer once.
func (s *site) work(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, s.Mem.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{
		{ID: "backlog", Name: "Backlog"}, {ID: "ready", Name: "Ready"}, {ID: "doing", Name: "In progress"}, {ID: "done", Name: "Done", Terminal: true},
	}}}))
	require.NoError(t, s.Mem.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: "ship", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
		BotID: servertest.BotID, On: trigger.EventFilter{BoardID: "work"}, If: trigger.Conditions{Columns: []string{"ready"}, LabelsAll: []string{"ship-it"}}, Consume: []string{"ship-it"},
	}}))
}

// newCard makes a card on the board "work".
func (s *site) newCard(t *testing.T, column, title string, labels ...string) *tracker.Card {
	t.Helper()
	id := uuid.NewString()
	changed, err := s.engine.Board.Change(t.Context(), "acme", id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: "work", ColumnID: column, Title: title, Labels: labels, Assignees: []string{"mona"}}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ToColumn: column}, nil
	})
	require.NoError(t, err)
	return changed.Card
}

func TestCardsOfSeveralRepositories(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	v := s.as(t, trigger.RoleViewer)
	issue := func(repo string) {
		_, err := s.engine.Board.Change(t.Context(), "acme", uuid.NewString(), func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card := &tracker.Card{BoardID: "work", ColumnID: "ready", Title: "A bug", External: &tracker.External{Provider: "github", Repo: repo, Number: 1}}
			return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ToColumn: "ready"}, nil
		})
		require.NoError(t, err)
	}
	issue("octo/hello")
	require.Contains(t, v.get(t, "/w/acme/boards/work").Body, "</span>#1</span>")
	issue("octo/docs")
	for _, name := range []string{"hello#1", "docs#1"} {
		require.Contains(t, v.get(t, "/w/acme/boards/work").Body, "</span>"+name+"</span>")
	}
}

func TestBoard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	s.newCard(t, "backlog", "Fix <b>the</b> door", "ship-it")
	s.newCard(t, "ready", "Paint it", "bug")
	v := s.as(t, trigger.RoleEditor)
	got := v.get(t, "/w/acme/boards/work")
	require.Equal(t, 200, got.Status)
	for _, text := range []string{
		"Fix &lt;b&gt;the&lt;/b&gt; door", `<section class="col armed" data-column="ready"`, `<section class="col" data-column="doing"`, `<span class="label armed">ship-it</span> starts <b>implementer</b>`,
		"Not started:</span> <span>no <span class=\"label hue9\">ship-it</span> label", `draggable="true"`, "New card", `href="/w/acme/cards/work-`,
	} {
		require.Contains(t, got.Body, text)
	}
	require.Equal(t, "/w/acme/boards/work", v.get(t, "/w/acme/boards").Path, "the board that was open last")
	require.Contains(t, v.get(t, "/w/acme/boards/work?text=paint").Body, "Paint it")
	require.NotContains(t, v.get(t, "/w/acme/boards/work?text=paint").Body, "door")
	require.Contains(t, v.get(t, "/w/acme/boards/work?text=zebra").Body, "No card has “<bdi>zebra</bdi>” in its title")
	require.Equal(t, 404, v.get(t, "/w/acme/boards/missing").Status)

	viewer := s.as(t, trigger.RoleViewer).get(t, "/w/acme/boards/work").Body
	for _, text := range []string{"draggable=\"true\"", "New card", `class="btn bare more"`} {
		require.NotContains(t, viewer, text)
	}
}

// A card moves by the menu's page, and the next page says what this started.
func TestMoveWithoutAScript(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.work(t)
		s.run(t)
		card := s.newCard(t, "backlog", "Fix the door", "ship-it")
		v := s.as(t, trigger.RoleEditor)
		page := v.get(t, "/w/acme/cards/"+card.Name()+"/move")
		require.Contains(t, page.Body, `<span class="fires">Launches implementer, consumes <s class="label">ship-it</s></span>`)
		require.Contains(t, page.Body, "Current column")
		got := v.post(t, "/w/acme/cards/"+card.Name()+"/move", "column", "ready")
		require.Equal(t, "/w/acme/boards/work", got.Path)
		require.Contains(t, got.Body, "implementer starts. It consumes ship-it.")
		require.Contains(t, got.Body, "Open run")

		got = v.post(t, "/w/acme/cards/"+card.Name()+"/move", "column", "doing")
		require.Contains(t, got.Body, "Nothing starts.")
		got = v.post(t, "/w/acme/cards/"+card.Name()+"/move", "column", "elsewhere")
		require.Equal(t, 422, got.Status)
		require.Contains(t, got.Body, "It can’t move there: the board work has no such column, only [backlog, ready, doing (In progress), done].")
		require.Equal(t, 403, s.as(t, trigger.RoleViewer).script(t, "/w/acme/cards/"+card.Name()+"/move", "column", "done").Status)
	})
}

// script sends a form as app.js does.
func (v *visitor) script(t *testing.T, path string, values ...string) seen {
	t.Helper()
	req := v.form(t, path, values...)
	req.Header.Set("Accept", "application/json")
	return v.do(t, req)
}

// The script gets the answers for a card, its place, and its new face.
func TestMoveByAScript(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.work(t)
		s.run(t)
		first, card := s.newCard(t, "ready", "First"), s.newCard(t, "backlog", "Second")
		v := s.as(t, trigger.RoleEditor)
		menu := v.get(t, "/w/acme/cards/"+card.ID+"/moves").Body
		require.Contains(t, menu, `Nothing starts: it has no <span class="label hue9">ship-it</span>`)
		require.NotContains(t, menu, "<html")
		require.JSONEq(t, `{"text":"Nothing starts.","next":"/w/acme/boards/work"}`, v.script(t, "/w/acme/cards/"+card.ID+"/move", "column", "ready", "before", first.ID).Body)
		face := v.get(t, "/w/acme/boards/work/cards/"+card.ID).Body
		require.True(t, strings.HasPrefix(face, `<li class="card" id="card-`+card.ID), face)
		body := v.get(t, "/w/acme/boards/work").Body
		require.Less(t, strings.Index(body, "Second"), strings.Index(body, "First"))
		v.script(t, "/w/acme/cards/"+card.ID+"/move", "at", "bottom")
		body = v.get(t, "/w/acme/boards/work").Body
		require.Greater(t, strings.Index(body, "Second"), strings.Index(body, "First"))
		refused := v.script(t, "/w/acme/cards/"+card.ID+"/move", "column", "ready", "before", card.ID)
		require.Equal(t, 422, refused.Status)
		require.Contains(t, refused.Body, "another card in the column")
	})
}

func TestNewCardAndNewBoard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.run(t)
		v := s.as(t, trigger.RoleEditor)
		got := v.post(t, "/w/acme/new-board", "name", "Доска", "columns", ",")
		require.Equal(t, 422, got.Status)
		require.Contains(t, got.Body, `value="Доска"`)
		got = v.post(t, "/w/acme/new-board", "name", "plan", "columns", "To do, In progress, Done")
		require.Equal(t, "/w/acme/boards/plan", got.Path, got.Body)
		require.Contains(t, got.Body, "No cards yet")
		require.Contains(t, got.Body, `data-column="in-progress"`)
		got = v.post(t, "/w/acme/boards/plan/new-card", "title", "", "column", "to-do", "labels", "bug")
		require.Equal(t, 422, got.Status)
		require.Contains(t, got.Body, `value="bug"`)
		got = v.post(t, "/w/acme/boards/plan/new-card", "title", "Fix it", "column", "to-do", "labels", "bug, ship-it")
		require.Equal(t, "/w/acme/boards/plan", got.Path, got.Body)
		require.Contains(t, got.Body, "Nothing starts.")
		require.Contains(t, got.Body, `<span class="label hue9">ship-it</span>`)
	})
}

// A board with 2,000 cards and their runs opens and moves cards with little work, and its page is small.
// The work is counted in allocations of the whole process, so the test is not parallel.
func TestLargeBoard(t *testing.T) {
	tier.Slow(t)
	s := setup(t)
	s.work(t)
	var cards []*tracker.Card
	for i := range 2000 {
		column := []string{"backlog", "ready", "doing", "done"}[i%4]
		cards = append(cards, s.newCard(t, column, fmt.Sprintf("Card %d: %s", i, uuid.NewString()), "bug", fmt.Sprint("area-", i%20)))
	}
	now := time.Now()
	var rows []trigger.Effect
	for i, c := range cards {
		id := trigger.EffectID(trigger.EventID("acme", int64(i+10_000)), "ship")
		rows = append(rows, trigger.Effect{
			ID: id, TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot(servertest.BotID), State: trigger.StateDone, Outcome: trigger.OutcomeSucceeded,
			SubscriptionID: "ship", BotID: servertest.BotID, CardID: c.ID, EventSeq: int64(i + 10_000), CreatedAt: now, UpdatedAt: now, Event: trigger.Event{BoardEvent: tracker.BoardEvent{BoardID: "work"}},
		})
	}
	_, err := s.Mem.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	v := s.as(t, trigger.RoleEditor)
	var page string
	token := s.token(t, trigger.RoleEditor)
	opens := testing.AllocsPerRun(3, func() { page = v.get(t, "/w/acme/boards/work").Body })
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write([]byte(page))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	i := 0
	moves := testing.AllocsPerRun(3, func() {
		i += 4 // the next card of the backlog
		require.Equal(t, 200, s.Send(t, token, http.MethodPost, "/v1/tenants/acme/cards/"+cards[i].ID+"/move", "", `{"column":"doing"}`).Status)
	})
	t.Logf("a board with 2,000 cards opens with %.0f allocations and has %d kB compressed; a move takes %.0f", opens, packed.Len()/1000, moves)
	require.Less(t, opens, 300_000.0)
	require.Less(t, packed.Len(), 200_000)
	require.Less(t, moves, float64(len(cards)))
	require.Contains(t, page, "Show 400 older")
}
