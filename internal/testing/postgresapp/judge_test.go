package postgresapp

import (
	"encoding/json"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/oracle"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file tells the oracle what has fired in a history, and which commits triggerd may miss.

const (
	// lookLasts is how long before it fires a timer may have looked at PostgreSQL for the last time.
	lookLasts = 15 * time.Second
	// collectedAfter is when a running reader has taken a commit's notes.
	collectedAfter = 2 * time.Second
)

// excuseOf returns why triggerd may miss a card's next commit. The caller holds commitsMu.
func (h *history) excuseOf(key string) oracle.Exception {
	now := time.Now()
	// The first change of a card that differs makes the reader import it, and the import replaces the changes so far.
	repairedAt, differs := h.differing[key]
	if differs && repairedAt.IsZero() {
		repairedAt = now.Add(2 * collectedAfter)
		h.differing[key] = repairedAt
	}
	if differs && now.Before(repairedAt) {
		h.Counts["restore: commits before the repair"]++
		return oracle.LostByRestore
	}
	return ""
}

// record adds a person's commit, which may have moved the card. The caller has the card's row locked, so the records have
// the commits' order.
func (h *history) record(key, actor, from, to string) {
	h.commitsMu.Lock()
	defer h.commitsMu.Unlock()
	c := oracle.Commit{At: time.Now(), Actor: actor, IsActivity: true, Excuse: h.excuseOf(key)}
	if from != to {
		c.From = from
		c.To = to
		c.OwesLaunch = to == h.team.Review || to == h.side.Review
	}
	h.Commits[key] = append(h.Commits[key], c)
}

// committed returns the commits so far, as they will be once their moves are judged.
func (h *history) committed() map[string][]oracle.Commit {
	byKey := make(map[string][]oracle.Commit)
	for key, commits := range h.Commits {
		for _, c := range commits {
			c.OwesLaunch = false
			byKey[key] = append(byKey[key], c)
		}
	}
	return byKey
}

// noteRestore records that one side has gone back to a time. It has lost the later commits, whose cards differ.
// repeatable counts each card's moves whose launches may be sent again.
func (h *history) noteRestore(to time.Time, repeatable map[string]int) {
	for key, commits := range h.Commits {
		for i := range commits {
			if commits[i].At.After(to) {
				commits[i].Excuse = oracle.LostByRestore
				h.differing[key] = time.Time{}
			}
		}
	}
	h.Restored(repeatable)
}

// takeFirings returns the agent's launches and the actions of the timer finish since the previous call.
func (h *history) takeFirings() []launch {
	h.mu.Lock()
	firings := h.launched
	h.launched = nil
	h.mu.Unlock()

	const page = 200
	head, err := h.store.HeadGet(h.t.Context(), h.team.ID)
	require.NoError(h.t, err)
	for after := int64(0); after < head.Seq; after += page {
		events, err := h.store.EventList(h.t.Context(), h.team.ID, after, min(after+page, head.Seq))
		require.NoError(h.t, err)
		for _, e := range events {
			if e.Kind == tracker.KindMoved && e.Actor.Name == "finish" && e.At.After(h.judgedUntil) {
				firings = append(firings, launch{trigger: "finish", key: e.After.AppKey, at: e.At})
			}
		}
	}
	h.judgedUntil = time.Now()
	return firings
}

// judge checks all that has fired since the previous call. Each move must have had the time to fire its rule.
func (h *history) judge() {
	reviews := make(map[string][]string)
	for _, l := range h.takeFirings() {
		if l.trigger == "review" || l.trigger == "side-review" {
			h.Counts[l.trigger]++
			reviews[l.key] = append(reviews[l.key], l.actor)
		} else {
			require.NoError(h.t, h.JudgeFiring(oracle.Firing{Timer: l.trigger, Key: l.key, At: l.at}))
		}
	}
	assert.NoError(h.t, h.JudgeActors(reviews))
}

// checkQuietCards requires that each card's timer has fired since the card came to rest.
func (h *history) checkQuietCards() {
	assert.Empty(h.t, testpg.Values[string](h.app, "select id::text from task where list_id = $1", h.team.Review), "finish has left cards in Review")
	assert.NoError(h.t, h.JudgeRest(time.Now(), "stale", "remind"))
}

// checkCopies reads the application's tables, and not the defined query. Only the versions are the schema's.
func (w *world) checkCopies(team testpg.Team) {
	var own map[string]oracle.Card
	require.NoError(w.t, json.Unmarshal([]byte(testpg.Value[string](w.app, `select json_object_agg(id, json_build_object(
		'version', (select version from triggerd.copies where kind = 'card' and key = task.id::text),
		'board', (select board_id from list where id = list_id), 'column', list_id::text, 'title', title,
		'due', (due_at at time zone 'Asia/Tokyo')::date,
		'labels', (select array_agg(label_id::text) from task_label where task_id = task.id),
		'assignees', case when assignee_id::text <> '' then array[assignee_id] end))::text
		from task where list_id in (select l.id from list l join board b on b.id = l.board_id where b.team_id = $1)`, team.ID)), &own))
	oracle.CheckCopies(w.t, own, oracle.Copies(w.t, w.store, team.ID))
}
