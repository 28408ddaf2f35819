package storetest

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// What a card no longer has is gone from the store too, whatever it was.
func (b *suite) TestE1_WriteIsOfTheWholeCard(t *testing.T) {
	at := b.store.Now()
	full := tracker.Card{
		TenantID: tenant, ID: "c1", Incarnation: "i1", Rev: 1, LastWrite: "w1", BoardID: "b1", ColumnID: "open", Title: "title", Body: "body",
		Labels: []string{"bug"}, Assignees: []string{"mona"}, External: &tracker.External{Provider: "github", Repo: "r", Number: 1},
		BotID: "bot1", BotArgs: map[string]string{"k": "v"}, PromotedBy: "e", PromotedSeq: 7,
		Links:       []tracker.Link{{Value: "https://example.com/pull/1"}},
		Overflow:    []tracker.Comment{{ID: "github-1", Body: "An excerpt"}},
		ActionMarks: []tracker.ActionMark{{Effect: "e", Generation: 1, MoveSkipped: true}},
		Moves:       []tracker.Move{{Column: "doing", Rev: 1, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ByPerson: true}},
		MirrorOf:    &tracker.Mirror{BoardID: "b2", CardID: "c2"}, ColumnBy: tracker.ColumnBy{EID: "e", Seq: 7},
		Author: tracker.Account{Login: "eve", HookID: "h1", Repo: "r", Presumed: tracker.Outsider}, AuthorEdit: tracker.TextEdit{Rev: 1, At: at},
		OpenedBy: "eve", Dropped: tracker.DroppedComments{Trusted: tracker.DropRecord{Latest: []tracker.DroppedComment{{ID: "github-2", At: at}}, Until: at}},
		Approvals: []tracker.Approval{{Rev: 1}, {For: tracker.Setting{Label: "bug"}, Rev: 1, At: at}},
		Position:  "V", CommentCount: 1, CommentBytes: 2, Number: 3, FormerBoards: []string{"b0"},
		Labelings: []tracker.Labeling{{Label: "bug", Rev: 1, At: at, CausedAt: at, CausedBy: "mona", CauseURL: "https://git.example/1#2"}},
		Upstream:  tracker.Upstream{Seen: at, Facts: map[string]tracker.Fact{"label/1": {Value: "bug", At: at, Delivery: "d", Quiet: true}}}, Deleted: true,
		Planning: tracker.Planning{Milestone: "v1", Type: "Bug", Priority: "High"}, OpenedAt: at,
		Due: "2027-03-31", ActiveAt: at, ActiveRev: 1, ActedAt: at, ActedRev: 1,
		Setters:     []tracker.Setter{{Setting: tracker.Setting{Label: "bug"}, Account: tracker.Account{Login: "eve"}}},
		BlockedBy:   []tracker.Blocker{{CardID: "c2", Tracker: true}},
		Attachments: []tracker.Attachment{{Name: "crash.log", URL: "https://git.example.com/attachments/1"}},
		EditedBy:    tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Name: "Mona", Via: "hook:h1"},
		EditedAt:    at, Pulls: []tracker.PullMark{{Key: "pull", Author: tracker.Trusted, Fired: []string{"review/1"}, Reviewed: true}},
		BotLabels: []tracker.BotLabel{{Label: "stale", Removed: true, At: at}},
		AppKey:    "T-17", AppURL: "https://app.example/17", Version: 4, DisplayName: "NW-17", OnDeclaredBoard: true, Origin: []string{"weekly~m2x7ab"},
		CreatedAt: at, UpdatedAt: at, BulkAt: at, ImportedClosed: true, Locked: true, LockReason: "spam",
		PullRequest: tracker.PullFields{Base: "main"}, Files: &tracker.PullFiles{Paths: []string{"main.go"}}, OwnPull: tracker.OwnPullMark{Head: "abc"},
	}
	v := reflect.ValueOf(full)
	for i := range v.NumField() {
		if name := v.Type().Field(i).Name; name != "Pending" && name != "PendingAt" {
			require.False(t, v.Field(i).IsZero(), "set %s, so that its removal is seen", name)
		}
	}
	require.NoError(t, b.store.CardsWrite(t.Context(), tracker.CardWrite{Next: full.Clone()})[0])
	require.Equal(t, &full, b.card(t, "c1"))
	bare := tracker.Card{TenantID: tenant, ID: "c1", Incarnation: "i1", Rev: 2, LastWrite: "w2", BoardID: "b1", ColumnID: "open", Title: "title", CreatedAt: at, UpdatedAt: at}
	w := tracker.CardWrite{PrevIncarnation: "i1", PrevRev: 1, Next: bare.Clone()}
	require.NoError(t, b.store.CardsWrite(t.Context(), w)[0])
	require.Equal(t, &bare, b.card(t, "c1"))
}

// Of several writes, each is applied on its own.
func (b *suite) TestE1_WritesOfSeveralCards(t *testing.T) {
	ctx := t.Context()
	b.create(t, "c1", "open")
	b.create(t, "c2", "open")
	write := func(id string, prev int64, title string) tracker.CardWrite {
		w := tracker.CardWrite{PrevRev: prev, Next: &tracker.Card{TenantID: tenant, ID: id, Incarnation: "i", Rev: prev + 1, LastWrite: title + id, Title: title}}
		if prev > 0 {
			w.PrevIncarnation = b.card(t, id).Incarnation
		}
		return w
	}
	require.Empty(t, b.store.CardsWrite(ctx))
	errs := b.store.CardsWrite(ctx, write("c3", 0, "first"), write("c2", 1, "first"), write("c1", 1, "first"))
	require.Equal(t, make([]error, 3), errs)

	errs = b.store.CardsWrite(ctx, write("c2", 1, "second"), write("c3", 1, "second"), write("c1", 0, "second"), write("c4", 0, "second"))
	require.Error(t, errs[0], "its rev has moved")
	require.NoError(t, errs[1])
	require.Error(t, errs[2], "it exists")
	require.NoError(t, errs[3])
	for id, title := range map[string]string{"c1": "first", "c2": "first", "c3": "second", "c4": "second"} {
		require.Equal(t, title, b.card(t, id).Title, id)
	}
}

func (b *suite) TestE1_WriteIsConditionalOnRevAndIncarnation(t *testing.T) {
	ctx := t.Context()
	b.create(t, "c1", "open", "bug")
	read, err := tracker.CardGet(ctx, b.store, tenant, "c1")
	require.NoError(t, err)

	write := func(inc string, prev int64, title string) error {
		next := read.Clone()
		next.Rev, next.Title, next.LastWrite = prev+1, title, title
		return b.store.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: inc, PrevRev: prev, Next: next})[0]
	}
	require.ErrorIs(t, write("another", read.Rev, "no"), tracker.ErrConflict)
	require.ErrorIs(t, write(read.Incarnation, read.Rev+1, "no"), tracker.ErrConflict)
	require.ErrorIs(t, write("", 0, "no"), tracker.ErrConflict, "the card exists")
	unknown := tracker.CardWrite{PrevIncarnation: "i", PrevRev: 1, Next: &tracker.Card{TenantID: tenant, ID: "unknown", Incarnation: "i", Rev: 2}}
	require.ErrorIs(t, b.store.CardsWrite(ctx, unknown)[0], tracker.ErrConflict, "the card does not exist")
	require.NoError(t, write(read.Incarnation, read.Rev, "yes"))
	require.ErrorIs(t, write(read.Incarnation, read.Rev, "no"), tracker.ErrConflict, "the rev has moved")

	card, err := tracker.CardGet(ctx, b.store, tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, "yes", card.Title)
	require.Equal(t, []string{"bug"}, card.Labels)
	require.Len(t, card.Pending, 1, "a write without an event leaves the pending ones alone")

	// What becomes empty is empty when read back.
	next := card.Clone()
	next.Rev, next.Labels, next.Body = card.Rev+1, nil, ""
	require.NoError(t, b.store.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: card.Incarnation, PrevRev: card.Rev, Next: next})[0])
	card, err = tracker.CardGet(ctx, b.store, tenant, "c1")
	require.NoError(t, err)
	require.Empty(t, card.Labels)
	require.Empty(t, card.Body)

	_, err = tracker.CardGet(ctx, b.store, tenant, "nobody")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}
