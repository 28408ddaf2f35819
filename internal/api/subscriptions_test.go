package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const subs = "acme/subscriptions"

func (b *bundle) subscription(t *testing.T, id string) *trigger.Subscription {
	t.Helper()
	s, err := b.Mem.Subscriptions().Get(t.Context(), "acme", id)
	require.NoError(t, err)
	return s
}

// Each field is stored for the engine and returned by the API.
func TestFieldsOfASubscription(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	const all = `{
		"name":"all","disabled":true,
		"on":{"kinds":["card.moved","card.labeled"],"from":"todo","to":"done","board":"issues","sources":["board"],"actors":["mona","bot:fresh"]},
		"if":{"columns":["done"],"labels_all":["a"],"labels_any":["b"],"labels_none":["c"],"assignees":["d"]},
		"when":"card.title\n!= \"\"","bot":"implementer","mode":"promote","to_column":"done",
		"consume":["a"],"rank":-3,"max_per_minute":0,"args":{"k":"v\t${card.title}"}}`
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/bots", goodBot, "").Status)
	fresh, err := b.Mem.Bots().Get(t.Context(), "acme", "fresh")
	require.NoError(t, err)
	made := body[Subscription](t, b.ask(t, editor, "POST", subs, all, ""), 201)
	zero := 0
	require.Equal(t, &trigger.Subscription{
		TenantID: "acme", ID: b.subscription(t, made.Name).ID, Revision: 1,
		SubscriptionSpec: trigger.SubscriptionSpec{
			Disabled: true, On: trigger.EventFilter{
				Kinds: []tracker.Kind{tracker.KindMoved, tracker.KindLabeled}, From: "todo", To: "done", BoardID: "issues",
				Sources: []trigger.Source{trigger.SourceBoard}, Actors: []string{"mona", fresh.ID},
			},
			If:   trigger.Conditions{Columns: []string{"done"}, LabelsAll: []string{"a"}, LabelsAny: []string{"b"}, LabelsNone: []string{"c"}, Assignees: []string{"d"}},
			When: "card.title\n!= \"\"", BotID: servertest.BotID, Mode: trigger.ModePromote, ToColumn: "done", Consume: []string{"a"}, Rank: -3,
			MaxPerMinute: &zero, Args: map[string]string{"k": "v\t${card.title}"},
		},
		UpdatedAt: made.UpdatedAt, ChangedBy: "e", ChangedAt: made.UpdatedAt,
	}, b.subscription(t, made.Name))
	require.Equal(t, made, body[Subscription](t, b.ask(t, editor, "GET", subs+"/"+made.Name, "", ""), 200))
	spec, err := json.Marshal(made.SubscriptionSpec)
	require.NoError(t, err)
	require.JSONEq(t, strings.Replace(all, `"name":"all",`, "", 1), string(spec))
	// A replacement resets missing fields to their defaults.
	got := body[Subscription](t, b.ask(t, editor, "PUT", subs+"/"+made.Name, `{"name":"all","disabled":true,"bot":"implementer","if":{"labels_all":["x"]}}`, `"1"`), 200)
	require.Equal(t, trigger.SubscriptionSpec{
		Disabled: true, BotID: servertest.BotID, If: trigger.Conditions{LabelsAll: []string{"x"}},
	}, got.SubscriptionSpec)
	require.Nil(t, b.subscription(t, made.Name).MaxPerMinute)
}

func TestRefusedSubscriptions(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	b.board(t, "board-2", "elsewhere")
	made := body[Subscription](t, b.ask(t, editor, "POST", subs, goodSubscription, ""), 201)
	long := strings.Repeat("l", 256)
	for _, c := range []struct {
		spec   string // beside name, enabled and bot_id, if it has none
		fields []string
	}{
		{`"on":{}`, []string{"body.on, if"}},
		{`"on":{"actors":["mona"]}`, []string{"body.on, if"}},
		{`"on":{"kinds":["s3cret","card.moved","card.s3cret"]}`, []string{"body.on.kinds[0]", "body.on.kinds[2]"}},
		{`"on":{"kinds":["card.created"],"board":"s3cret"}`, []string{"body.on.board"}},
		{`"on":{"to":"todo"}`, []string{"body.on.board"}},
		{`"if":{"columns":["todo"]}`, []string{"body.on.board"}},
		{`"on":{"to":"s3cret","board":"issues"}`, []string{"body.on.to"}},
		{`"on":{"from":"elsewhere","board":"issues"},"if":{"columns":["todo","elsewhere"]}`, []string{"body.on.from", "body.if.columns[1]"}},
		{`"on":{"kinds":["card.created"],"sources":["s3cret"]}`, []string{"body.on.sources[0]"}},
		{`"on":{"kinds":["card.labeled"],"from":"todo","board":"issues"}`, []string{"body.on.kinds"}},
		{`"if":{"labels_all":["x"," "]}`, []string{"body.if.labels_all[1]"}},
		{`"if":{"labels_any":["` + long + `"]}`, []string{"body.if.labels_any[0]"}},
		{`"if":{"assignees":[{"$ne":""}]}`, []string{"body.if.assignees[0]"}},
		{`"if":{"labels_all":["x"]},"consume":["s3cret"]`, []string{"body.consume[0]"}},
		{`"when":"card.titel"`, []string{"body.when"}},
		{`"if":{"labels_all":["x"]},"when":"1 +"`, []string{"body.when"}},
		{`"if":{"labels_all":["x"]},"to_column":"todo"`, []string{"body.on.board", "body.to_column"}},
		{`"if":{"labels_all":["x"]},"mode":"s3cret"`, []string{"body.mode"}},
		{`"if":{"labels_all":["x"]},"max_per_minute":10001`, []string{"body.max_per_minute"}},
		{`"if":{"labels_all":["x"]},"rank":2147483648`, []string{"body.rank"}},
		{`"if":{"labels_all":["x"]},"bot":"s3cret"`, []string{"body.bot"}},
		{`"if":{"labels_all":["x"]},"args":{"a b s3cret":"x","ok":"${card.titel}"}`, []string{"body.args", "body.args.ok"}},
		{`"if":{"labels_all":["x"]},"args":{"k":"` + strings.Repeat("x", 4097) + `"}`, []string{"body.args.k"}},
		{`"if":{"labels_all":["x"]},"active_from_seq":1`, []string{"body.active_from_seq"}},
		{`"if":{"labels_all":["x"]},"paused":false`, []string{"body.paused"}},
		{`"if":{"labels_all":["x"]},"tenant_id":"acme"`, []string{"body.tenant_id"}},
	} {
		spec := `{"name":"refused",` + c.spec + `}`
		if !strings.Contains(c.spec, `"bot"`) {
			spec = `{"bot":"implementer",` + spec[1:]
		}
		a := b.ask(t, editor, "POST", subs, spec, "")
		requireRefused(t, a, 422, c.fields...)
		requireRefused(t, b.ask(t, editor, "PUT", subs+"/"+made.Name, strings.Replace(spec, "refused", made.Name, 1), "*"), 422, c.fields...)
	}
	requireRefused(t, b.ask(t, editor, "POST", subs, `{"name":"x","bot":"implementer","when":"`+strings.Repeat("x", resourceMaxBytes)+`"}`, ""), 413)
	// The bot and the board of another tenant are not found.
	require.NoError(t, b.Mem.Bots().Save(t.Context(), &trigger.Bot{TenantID: "other", ID: "bot-o", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://h/"}}))
	requireRefused(t, b.ask(t, editor, "POST", subs, strings.Replace(goodSubscription, "implementer", "bot-o", 1), ""), 422, "body.bot")
	requireRefused(t, b.ask(t, editor, "POST", subs, strings.Replace(goodSubscription, "issues", "board-o", 1), ""), 422, "body.on.board")
	require.Equal(t, []trigger.Subscription{*b.subscription(t, made.Name)}, b.state(t).Subs, "nothing was written")
	require.EqualValues(t, 1, b.subscription(t, made.Name).Revision)
}

// ActiveFromSeq is read before the write that enables the subscription, and only such a
// write changes it (T7, new triggers).
func TestT7_ActiveFromSeqOfTheAPI(t *testing.T) {
	t.Parallel()
	for kind, good := range map[string]string{"subscriptions": goodSubscription, "projections": goodProjection} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.board(t, "board-2", "next")
			ctx := t.Context()
			editor := b.role(t, trigger.RoleEditor, "acme", "e")
			save := map[string]string{"subscriptions": "SubscriptionSave", "projections": "ProjectionSave"}[kind]
			seq := int64(0)
			_, err := b.Mem.HeadLift(ctx, "acme")
			require.NoError(t, err)
			allocate := func() {
				var err error
				seq, err = b.Mem.SeqAllocate(ctx, "acme", 3, false)
				require.NoError(t, err)
				seq += 2 // the last one's
			}
			type view struct {
				Name     string `json:"name"`
				Disabled bool   `json:"disabled"`
				Status   struct {
					Revision      int64 `json:"revision"`
					ActiveFromSeq int64 `json:"active_from_seq"`
				} `json:"status"`
			}
			allocate()
			made := body[view](t, b.ask(t, editor, "POST", "acme/"+kind, good, ""), 201)
			require.Equal(t, seq, made.Status.ActiveFromSeq)
			was, at := seq, "acme/"+kind+"/"+made.Name
			allocate()
			require.Equal(t, was, body[view](t, b.ask(t, editor, "PUT", at, good, "*"), 200).Status.ActiveFromSeq, "it was enabled")
			require.Equal(t, was, body[view](t, b.ask(t, editor, "POST", at+"/enable", "", ""), 200).Status.ActiveFromSeq, "it was enabled")
			off := body[view](t, b.ask(t, editor, "POST", at+"/disable", "", `"2"`), 200)
			require.True(t, off.Disabled)
			require.Equal(t, was, off.Status.ActiveFromSeq)
			require.Equal(t, off, body[view](t, b.ask(t, editor, "POST", at+"/disable", "", ""), 200), "again changes nothing")
			requireRefused(t, b.ask(t, editor, "POST", at+"/enable", "", `"2"`), 412)
			// Events that are logged meanwhile are not lost, because the seq is older.
			was = seq
			b.Store.On(save, func(context.Context) error { allocate(); return nil })
			on := body[view](t, b.ask(t, editor, "POST", at+"/enable", "", `"3"`), 200)
			b.Store.Heal()
			require.False(t, on.Disabled)
			require.Equal(t, was, on.Status.ActiveFromSeq)
			// It is enabled by an edit, and was created disabled.
			require.True(t, body[view](t, b.ask(t, editor, "PUT", at, strings.Replace(good, "{", `{"disabled":true,`, 1), "*"), 200).Disabled)
			require.Equal(t, seq, body[view](t, b.ask(t, editor, "PUT", at, good, "*"), 200).Status.ActiveFromSeq)
			// Another call enables it between the read and the write. Its seq stays.
			require.True(t, body[view](t, b.ask(t, editor, "POST", at+"/disable", "", ""), 200).Disabled)
			theirs, others := view{}, atomic.Bool{}
			was = seq
			b.Store.On("HeadLift", func(context.Context) error {
				if others.CompareAndSwap(false, true) {
					theirs = body[view](t, b.ask(t, editor, "POST", at+"/enable", "", ""), 200)
					allocate()
				}
				return nil
			})
			mine := body[view](t, b.ask(t, editor, "POST", at+"/enable", "", ""), 200)
			require.Equal(t, theirs, mine)
			require.Equal(t, was, mine.Status.ActiveFromSeq)
		})
	}
}

// A new subscription does not fire for old events if the tenant has no head, either because
// it has no events or because the head was lost.
func TestT7_ActiveFromWithoutAHead(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	require.Zero(t, body[Subscription](t, b.ask(t, editor, "POST", subs, goodSubscription, ""), 201).ActiveFromSeq)
	b = setup(t)
	editor = b.role(t, trigger.RoleEditor, "acme", "e")
	b.rowIn(t, 7, trigger.StateFailed)
	require.EqualValues(t, 7, body[Subscription](t, b.ask(t, editor, "POST", subs, goodSubscription, ""), 201).ActiveFromSeq)
}

func TestEditsOfASubscription(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	made := body[Subscription](t, b.ask(t, editor, "POST", subs, goodSubscription, ""), 201)
	at := subs + "/" + made.Name
	set := func(change func(*trigger.Subscription)) {
		s := b.subscription(t, made.Name)
		change(s)
		s.Revision++
		require.NoError(t, b.Mem.Subscriptions().Save(ctx, s))
	}

	t.Log("a pause stays, and what the guard keeps; that it is failing does not")
	require.Equal(t, 200, b.ask(t, editor, "POST", at+"/pause", `{"note":"too much"}`, "").Status)
	set(func(s *trigger.Subscription) {
		s.Failing, s.FailingSince, s.Guard = "when: no such key", b.Mem.Now(), trigger.Guard{FromSeq: 3, DiscardTo: 9}
	})
	got := body[Subscription](t, b.ask(t, editor, "GET", at, "", ""), 200)
	require.True(t, got.Paused)
	require.Equal(t, "token:e", got.PausedBy)
	require.Equal(t, "too much", got.PausedWhy)
	require.Equal(t, "when: no such key", got.Failing)
	require.NotZero(t, got.FailingSince)
	require.EqualValues(t, 9, got.Guard.DiscardTo)
	got = body[Subscription](t, b.ask(t, editor, "PUT", at, goodSubscription, "*"), 200)
	require.True(t, got.Paused)
	require.Equal(t, "too much", got.PausedWhy)
	require.EqualValues(t, 9, got.Guard.DiscardTo)
	require.Empty(t, got.Failing)
	require.Zero(t, got.FailingSince)

	t.Log("what it refers to goes: it says so, and can't be enabled or saved so")
	require.Equal(t, 200, b.ask(t, editor, "POST", at+"/disable", "", "").Status)
	require.NoError(t, b.Mem.Bots().Delete(ctx, "acme", servertest.BotID, 1))
	board, err := b.Mem.Boards().Get(ctx, "acme", "issues")
	require.NoError(t, err)
	board.Columns, board.Revision = board.Columns[1:], 2
	require.NoError(t, b.Mem.Boards().Save(ctx, board))
	require.Equal(t, []string{"bot", "on.to"}, body[Subscription](t, b.ask(t, editor, "GET", at, "", ""), 200).Dangling)
	require.Equal(t, []string{"bot", "on.to"}, body[Page[Subscription]](t, b.ask(t, editor, "GET", subs, "", ""), 200).Items[0].Dangling)
	requireRefused(t, b.ask(t, editor, "POST", at+"/enable", "", ""), 409, "bot", "on.to")
	requireRefused(t, b.ask(t, editor, "PUT", at, goodSubscription, "*"), 422, "body.bot", "body.on.to")

	t.Log("an edit keeps the features of a newer version")
	set(func(s *trigger.Subscription) { s.Requires, s.Disabled = []string{"teleport"}, false })
	require.True(t, body[Subscription](t, b.ask(t, editor, "POST", at+"/disable", "", ""), 200).Disabled)
	require.Equal(t, []string{"teleport"}, b.subscription(t, made.Name).Requires)
	require.Equal(t, 200, b.ask(t, editor, "DELETE", at, "", "").Status)
}

// Of concurrent edits with the same If-Match only one succeeds. Without If-Match all
// succeed, one after the other.
func TestEditsAtTheSameMoment(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	made := body[Subscription](t, b.ask(t, editor, "POST", subs, goodSubscription, ""), 201)
	at := subs + "/" + made.Name
	const n, meet = 6, 2 // two are saved at the same time
	race := func(ifMatch string, edit func(i int) [3]string) map[int]int {
		statuses := make([]int, n)
		var ready, wg sync.WaitGroup
		ready.Add(meet)
		var once [meet]sync.Once
		i := 0
		var mu sync.Mutex
		b.Store.On("SubscriptionSave", func(context.Context) error { // both have read
			mu.Lock()
			k := i
			i++
			mu.Unlock()
			if k < meet {
				once[k].Do(ready.Done)
				ready.Wait()
			}
			return nil
		})
		for i := range n {
			wg.Go(func() {
				c := edit(i)
				statuses[i] = b.ask(t, editor, c[0], c[1], c[2], ifMatch).Status
			})
		}
		wg.Wait()
		b.Store.Heal()
		count := make(map[int]int)
		for _, s := range statuses {
			count[s]++
		}
		return count
	}
	put := func(i int) [3]string {
		return [3]string{"PUT", at, strings.Replace(goodSubscription, "fix", fmt.Sprintf("fix %d", i), 1)}
	}
	require.Equal(t, map[int]int{200: 1, 412: n - 1}, race(`"1"`, put))
	require.EqualValues(t, 2, b.subscription(t, made.Name).Revision)
	require.Equal(t, map[int]int{200: n}, race("*", put))
	require.EqualValues(t, 2+n, b.subscription(t, made.Name).Revision)
	require.Equal(t, map[int]int{200: n}, race("", func(int) [3]string { return [3]string{"POST", at + "/disable", ""} }))
	require.EqualValues(t, 2+n+1, b.subscription(t, made.Name).Revision, "one of them did it")
}

func TestHowManyATenantMayHave(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	for i := range config.Subscriptions.Max {
		id := fmt.Sprintf("s-%04d", i)
		require.NoError(t, b.Mem.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: id, Revision: 1}))
	}
	for i := range config.Bots.Max - 1 {
		id := fmt.Sprintf("b-%04d", i)
		require.NoError(t, b.Mem.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: id, Revision: 1}))
	}
	for kind, good := range map[string]string{"subscriptions": goodSubscription, "bots": goodBot} {
		a := b.ask(t, editor, "POST", "acme/"+kind, good, "")
		requireRefused(t, a, 409)
		require.Contains(t, a.problem(t).Detail, "at most")
	}
	require.Equal(t, 200, b.ask(t, editor, "DELETE", subs+"/s-0001", "", "").Status)
	require.Equal(t, 201, b.ask(t, editor, "POST", subs, goodSubscription, "").Status)
}

// Replicas keep the expressions of all subscriptions, so those of a tenant have a limit.
func TestHowManyExpressionsATenantMayHave(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	full := trigger.Subscription{TenantID: "acme", ID: "full", Revision: 1}
	full.Args = make(map[string]string)
	for i := range match.ExpressionsOfTenantMax / 4096 {
		full.Args[fmt.Sprint("a", i)] = "${1}" + strings.Repeat(" ", 4096-4-30)
	}
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &full))
	one := func(when string) string {
		return fmt.Sprintf(`{"name":"one","bot":"implementer","on":{"kinds":["card.created"]},"when":%q}`, when)
	}
	long := `card.title != "` + strings.Repeat("a", 4000) + `"`
	a := b.ask(t, editor, "POST", subs, one(long), "")
	requireRefused(t, a, 422)
	require.Contains(t, a.problem(t).Errors[0].Message, "total more than")
	require.Equal(t, 201, b.ask(t, editor, "POST", subs, one(`card.title != "a"`), "").Status)
	requireRefused(t, b.ask(t, editor, "PUT", subs+"/one", one(long), "*"), 422)
	require.Equal(t, 200, b.ask(t, editor, "PUT", subs+"/one", one(`card.title != "b"`), "*").Status)
}

// A dry run of a stored subscription refuses a draft, which it would ignore.
func TestADryRunOfAStoredOneTakesNoBody(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Subscribe(t)
	viewer := b.token(t, "acme")
	for _, what := range []string{"", "{}"} {
		require.Equal(t, 200, b.ask(t, viewer, "POST", subs+"/greet/dry-run", what, "").Status)
	}
	requireRefused(t, b.ask(t, viewer, "POST", subs+"/greet/dry-run", `{"name":"draft"}`, ""), 422, "body.name")
	requireRefused(t, b.ask(t, viewer, "POST", subs+"/greet/dry-run", `[]`, ""), 422, "body")
}

func TestStatsByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Subscribe(t)
	b.rowIn(t, 1, trigger.StateDone)
	b.rowIn(t, 2, trigger.StateFailed)
	viewer := b.token(t, "acme")
	const path = "/v1/tenants/acme/stats/subscriptions"
	page := decoded[Page[ops.SubscriptionStats]](t, b.get(t, viewer, path))
	require.Len(t, page.Items, 1)
	got := page.Items[0]
	require.Equal(t, "greet", got.Name)
	require.Equal(t, []int{0, 0, 0, 0, 0, 0, 2}, got.Days)
	require.Equal(t, 1, got.Failed)
	require.Equal(t, servertest.IssueCard(), got.Last.CardID)
	require.Empty(t, page.Next)
	require.Equal(t, 404, b.get(t, b.token(t, "other"), path).Status)
	b.Store.Fail("EffectList")
	require.Equal(t, 503, b.get(t, viewer, path).Status)
}

// Who comes too late is told who was first.
func TestConflictNamesWhoChangedIt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Subscribe(t)
	admin := b.token(t, "")
	const path = "/v1/tenants/acme/subscriptions/greet"
	read := b.get(t, admin, path)
	require.Equal(t, 200, b.send(t, admin, "PUT", path, read.Header.Get("ETag"), read.Body).Status)
	for _, method := range []string{"PUT", "DELETE"} {
		body := map[string]string{"PUT": read.Body}[method]
		require.Equal(t, "test has changed it since you read it: read it again and retry", b.send(t, admin, method, path, read.Header.Get("ETag"), body).problem(t).Detail)
	}
}

func TestDryRunByTime(t *testing.T) {
	t.Parallel()
	b := history(t)
	viewer := b.token(t, "acme")
	dry := decoded[ops.DryRun](t, b.post(t, viewer, "/v1/tenants/acme/subscriptions/greet/dry-run?since=7d", ""))
	require.Len(t, dry.Verdicts, 1, "one card")
	require.Equal(t, 1, dry.Fired)
	require.Equal(t, tracker.KindCreated, dry.Verdicts[0].EventKind)
	require.NotEmpty(t, dry.Verdicts[0].Title)
	for _, bad := range []string{"7", "0d", "1y"} {
		refusedField(t, b.post(t, viewer, "/v1/tenants/acme/subscriptions/greet/dry-run?since="+bad, ""), "query.since")
	}
}
