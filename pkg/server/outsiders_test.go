package server

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const permissionLookUp = "repos/get-collaborator-permission-level"

// community is a replica and a repository in which mona is a maintainer and eve has no role.
type community struct {
	*bundle
	t     *testing.T
	gh    *githubtest.GitHub
	repo  *githubtest.Repo
	admin string
	began time.Time
	// seconds is how far GitHub's clock is after began. Only tick moves it.
	seconds atomic.Int64
}

// communityParams are the variations of a community. The subscription's name is "ship".
type communityParams struct {
	spec                      trigger.SubscriptionSpec
	bot                       trigger.BotKind
	noToken, private, polling bool
	launch                    servertest.LaunchFunc
}

// oneShot is the usual subscription.
func oneShot() trigger.SubscriptionSpec {
	return trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"agent"}}, Consume: []string{"agent"}}
}

func newCommunity(t *testing.T, p communityParams) *community {
	t.Helper()
	c := &community{t: t, gh: githubtest.New(t), began: time.Now().Add(-5 * time.Minute).Truncate(time.Second)}
	c.gh.Clock(c.now)
	c.repo = c.gh.Repo("octo/hello")
	c.repo.Grant("eve", "none")
	if p.private {
		c.repo.MakePrivate().Grant("eve", "read")
	}
	c.bundle = start(t, withGitHub(t), func(_ *bundle, params *Params) {
		params.Launcher = nil
		params.Settled = nil
		params.Timing.Poll = 20 * time.Millisecond
		params.Timing.RetryBase = 10 * time.Millisecond
		if p.launch != nil {
			params.Launcher = p.launch
		}
	})
	// A fetch gets nothing until the worker's first round has ended.
	require.Eventually(t, func() bool { return c.server.engine.Worker.Rounds() > 1 }, servertest.Wait, servertest.Tick)
	c.admin = c.token(t, "")
	bot, err := c.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
	require.NoError(t, err)
	bot.Kind = p.bot
	bot.Revision++
	require.NoError(t, c.Mem.Bots().Save(t.Context(), bot))
	p.spec.BotID = servertest.BotID
	sub := &trigger.Subscription{TenantID: "acme", ID: "ship", SubscriptionSpec: p.spec}
	sub.Edited(c.Mem.Now())
	require.NoError(t, c.Mem.Subscriptions().Save(t.Context(), sub))
	token, err := c.Sealer.Seal(trigger.HookOwner("acme", servertest.HookID), []byte(githubtest.Token))
	require.NoError(t, err)
	c.editHook(t, func(h *trigger.Hook) {
		h.Server = c.gh.URL
		h.PullRequests = true
		if !p.noToken {
			h.Token = token
		}
	})
	if !p.polling {
		c.gh.Hook("octo", c.URL+"/v1/tenants/acme/hooks/"+servertest.HookID, servertest.HookSecret)
		c.gh.Wait()
	}
	return c
}

func (c *community) now() time.Time {
	return c.began.Add(time.Duration(c.seconds.Load()) * time.Second)
}

// tick waits for webhooks, and lets ten seconds pass on GitHub.
func (c *community) tick() {
	c.gh.Wait()
	c.seconds.Add(10)
}

func (c *community) open(by string, labels ...string) *githubtest.Issue {
	issue := c.repo.Open(by, githubtest.IssueSpec{Title: "Title", Body: "first text", Labels: labels})
	c.tick()
	return issue
}

func (c *community) label(issue *githubtest.Issue) {
	issue.Label("mona", "agent")
	c.tick()
}

func (c *community) edit(issue *githubtest.Issue, by, body string) {
	issue.Edit(by, issue.Title(), body)
	c.tick()
}

// poll does for one issue what the follower does.
func (c *community) poll(issue *githubtest.Issue) {
	t, ctx := c.t, c.t.Context()
	t.Helper()
	client := githubapi.New(c.Client.Transport, c.gh.URL, githubtest.Token)
	found := &githubsync.Found{At: c.now(), Since: c.began}
	var err error
	found.Repository, err = client.Repository(ctx, "octo/hello")
	require.NoError(t, err)
	found.Issue, err = githubapi.Issue[*githubsync.Issue](ctx, client, "octo/hello", int64(issue.Number))
	require.NoError(t, err)
	recent, err := client.Recent(ctx, []string{issue.NodeID}, "", c.began)
	require.NoError(t, err)
	found.History = recent[0].History
	hook, err := c.Mem.Hooks().Get(ctx, "acme", servertest.HookID)
	require.NoError(t, err)
	card, _ := tracker.CardGet(ctx, c.Mem, "acme", found.CardID("acme"))
	mapping := githubsync.NewMapping(hook, nil)
	report := found.Report("", mapping, githubapi.Details{})
	now, err := mirror.SnapshotOf(report)
	require.NoError(t, err)
	now.Asked = found.At
	cards := inbound.Cards{Store: c.server.p.Store, Board: c.server.engine.Board}
	for _, change := range mirror.Missed(mirror.Mapping(mapping), card, &mirror.Found{Now: now, Since: found.Since, History: report.Actions}) {
		_, err := cards.Apply(ctx, "acme", found.CardID("acme"), mirror.Mapping(mapping), change)
		require.NoError(t, err)
	}
	_, err = c.server.engine.Board.Relay.Card(ctx, "acme", found.CardID("acme"))
	require.NoError(t, err)
}

// await returns the subscription's only row, once it satisfies ok.
func (c *community) await(ok func(*trigger.Effect) bool) *trigger.Effect {
	c.t.Helper()
	var rows []trigger.Effect
	for end := time.Now().Add(servertest.Wait); time.Now().Before(end); time.Sleep(servertest.Tick) {
		var err error
		rows, err = c.Mem.EffectList(c.t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{SubscriptionID: "ship"}, Limit: 10})
		require.NoError(c.t, err)
		require.LessOrEqual(c.t, len(rows), 1)
		if len(rows) == 1 && ok(&rows[0]) {
			return &rows[0]
		}
	}
	require.FailNow(c.t, "the row did not reach the expected state", "%+v", rows)
	return nil
}

// is waits until no worker has work with the row, and checks its reason or outcome.
func (c *community) is(want string) *trigger.Effect {
	c.t.Helper()
	row := c.await(func(row *trigger.Effect) bool { return !row.State.Live() })
	require.Equal(c.t, want, string(row.Reason)+string(row.Outcome))
	return row
}

func (c *community) post(path, body string) answer {
	c.t.Helper()
	got := c.Send(c.t, c.admin, http.MethodPost, "/v1/tenants/acme/"+path, "", body)
	require.Less(c.t, got.Status, 300, got.Body)
	return answer(got)
}

func (c *community) release(row *trigger.Effect, query string) {
	c.t.Helper()
	c.post("effects/"+url.PathEscape(row.ID)+"/release"+query, "")
}

func (c *community) card(row *trigger.Effect) *tracker.Card {
	c.t.Helper()
	card, err := tracker.CardGet(c.t.Context(), c.Mem, "acme", row.CardID)
	require.NoError(c.t, err)
	return card
}

// fetch returns the card texts of the launches that the pull bot gets without waiting.
func (c *community) fetch() (texts []string) {
	c.t.Helper()
	c.await(func(row *trigger.Effect) bool {
		return !row.State.Live() || row.Lane != trigger.LanePromotions && row.State == trigger.StatePending && !row.NotBefore.After(c.Mem.Now())
	})
	bot, err := c.Mem.Bots().Get(c.t.Context(), "acme", servertest.BotID)
	require.NoError(c.t, err)
	ctx, cancel := context.WithCancel(c.t.Context())
	cancel()
	got, err := c.server.engine.Worker.Fetch(ctx, bot, engine.Fetch{ID: uuid.NewString(), Instance: "laptop", Max: 1})
	require.NoError(c.t, err)
	for _, f := range got {
		var body trigger.LaunchBody
		require.NoError(c.t, json.Unmarshal([]byte(f.Body), &body))
		require.Zero(c.t, body.Event.Account)
		texts = append(texts, body.Card.Body)
	}
	return texts
}

func TestW15_AnOutsidersFormIsHeld(t *testing.T) {
	t.Parallel()
	c := newCommunity(t, communityParams{spec: oneShot(), bot: trigger.BotPull})
	c.open("eve", "agent")
	row := c.is("outsider") // although no instance of the bot runs
	require.Equal(t, []string{"agent"}, c.card(row).Labels)
	require.Empty(t, c.fetch())

	explained := as[api.Page[ops.Explanation]](t, 200, c.get(t, c.admin, "/v1/tenants/acme/cards/"+row.CardID+"/explain")).Items[0]
	require.Equal(t, ops.AnswerOutsider, explained.Answer)
	require.Contains(t, explained.Sentence, "eve is an outsider")
	listed := as[api.Page[api.Effect]](t, 200, c.get(t, c.admin, "/v1/tenants/acme/effects?reason=outsider"))
	require.Len(t, listed.Items, 1)
	dry, err := ops.NewExplainer(c.Mem).DryRun(t.Context(), "acme", &trigger.Subscription{ID: "draft", SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, If: oneShot().If}}, ops.DryRunParams{Since: time.Hour})
	require.NoError(t, err)
	require.Equal(t, trigger.OutsidersHold, dry.Verdicts[0].Outsider)
	require.Eventually(t, func() bool { return slices.Contains(c.Kinds(t), trigger.KindEffectHeld) }, servertest.Wait, servertest.Tick)
	for _, e := range c.Events(t) {
		require.Empty(t, e.Requires, "replicas of the previous release can handle it")
	}

	c.release(row, "")
	require.Equal(t, []string{"first text"}, c.fetch())
	require.Empty(t, c.card(row).Labels)
}

func TestW15_WhoIsAnOutsider(t *testing.T) {
	t.Parallel()
	deny := func(c *community) {
		c.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if r.Operation != permissionLookUp {
				return nil
			}
			return &githubtest.Answer{Status: http.StatusForbidden, Body: map[string]any{"message": "Must have push access"}}
		})
	}
	privateMember := func(c *community) {
		c.repo.Grant("eve", "triage")
		c.repo.Associate("eve", "NONE")
	}
	for name, tc := range map[string]struct {
		communityParams
		before  func(*community)
		want    string
		lookUps int
	}{
		"no token":                   {communityParams{noToken: true}, nil, "outsider", 0},
		"no token, collaborator":     {communityParams{noToken: true}, func(c *community) { c.repo.Grant("eve", "write") }, "launched", 0},
		"no token, private":          {communityParams{noToken: true, private: true}, func(c *community) { c.repo.Associate("eve", "NONE") }, "launched", 0},
		"reader of a private one":    {communityParams{private: true}, nil, "outsider", 1},
		"the same, by polling":       {communityParams{private: true, polling: true}, nil, "outsider", 1},
		"private member with triage": {communityParams{}, privateMember, "launched", 1},
		"denied":                     {communityParams{}, func(c *community) { privateMember(c); deny(c) }, "outsider", 1},
		"denied, private":            {communityParams{private: true, polling: true}, func(c *community) { c.repo.Associate("eve", "NONE"); deny(c) }, "launched", 1},
		"the history lacks the form": {communityParams{polling: true}, func(c *community) { c.gh.OmitFromHistory("LabeledEvent") }, "outsider", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.spec = oneShot()
			c := newCommunity(t, tc.communityParams)
			if tc.before != nil {
				tc.before(c)
			}
			issue := c.open("eve", "agent")
			if tc.polling {
				c.poll(issue)
			}
			c.is(tc.want)
			require.Equal(t, tc.lookUps, c.gh.Count(permissionLookUp))
		})
	}
}

func TestW15_AnInstalledBotIsNoOutsider(t *testing.T) {
	t.Parallel()
	spec := oneShot()
	spec.On.Actors = []string{"planner[bot]"}
	c := newCommunity(t, communityParams{spec: spec})
	c.open("planner[bot]", "agent") // its author_association is NONE
	c.is("launched")
}

// An import fires nothing, and later events of the author are an outsider's.
func TestW15_AnImportedIssueIsReopened(t *testing.T) {
	t.Parallel()
	spec := oneShot()
	spec.If.Columns = []string{"todo"}
	c := newCommunity(t, communityParams{spec: spec, polling: true})
	issue := c.repo.Fill(1, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Title: "Old", By: "eve", Labels: []string{"agent"}}
	})[0]
	c.poll(issue)
	require.Equal(t, []tracker.Kind{tracker.KindImported}, c.Kinds(t))
	for _, change := range []func(by string){issue.Close, issue.Reopen} {
		change("eve")
		c.tick()
		c.poll(issue)
	}
	c.is("outsider")
}

func TestW15_AFailedLookUpIsRetried(t *testing.T) {
	t.Parallel()
	c := newCommunity(t, communityParams{spec: oneShot(), private: true})
	c.gh.Down(true)
	c.open("eve", "agent")
	row := c.await(func(row *trigger.Effect) bool { return len(row.Errors) > 0 || !row.State.Live() })
	require.True(t, row.State.Live())
	require.Contains(t, row.Errors[0].Message, "look up the access of eve")
	c.gh.Down(false)
	c.is("outsider")
}

func TestW15_Policies(t *testing.T) {
	t.Parallel()
	labeled := oneShot().If
	created := trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}
	for name, tc := range map[string]struct {
		spec trigger.SubscriptionSpec
		bot  trigger.BotKind
		want string
	}{
		"allow":            {trigger.SubscriptionSpec{If: labeled, Outsiders: trigger.OutsidersAllow}, "", "launched"},
		"ignore":           {trigger.SubscriptionSpec{If: labeled, Outsiders: trigger.OutsidersIgnore, Approve: true}, "", "outsider_ignored"},
		"promote":          {trigger.SubscriptionSpec{If: labeled, Mode: trigger.ModePromote}, "", "outsider"},
		"any issue":        {trigger.SubscriptionSpec{On: created}, "", "outsider"},
		"any issue, hold":  {trigger.SubscriptionSpec{On: created, Outsiders: trigger.OutsidersHold}, "", "outsider"},
		"a Slack message":  {trigger.SubscriptionSpec{If: labeled}, trigger.BotSlack, "launched"},
		"Slack, with hold": {trigger.SubscriptionSpec{If: labeled, Outsiders: trigger.OutsidersHold}, trigger.BotSlack, "outsider"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCommunity(t, communityParams{spec: tc.spec, bot: tc.bot, noToken: true})
			c.open("eve", "agent")
			c.is(tc.want)
		})
	}
}

// The label of a maintainer counts as theirs, and that of the form as the author's, in any order of deliveries.
func TestW15_AMaintainersDeliveryArrivesFirst(t *testing.T) {
	t.Parallel()
	for want, labels := range map[string][2]string{"launched": {"docs", "agent"}, "outsider": {"agent", "docs"}} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			c := newCommunity(t, communityParams{spec: oneShot(), noToken: true})
			c.gh.Hold()
			issue := c.repo.Open("eve", githubtest.IssueSpec{Title: "Title", Labels: labels[:1]})
			c.seconds.Add(10)
			issue.Label("mona", labels[1])
			for _, d := range slices.Backward(c.gh.Held()) {
				d.Send()
			}
			c.is(want)
		})
	}
}

func TestW15_AnEditHoldsAgain(t *testing.T) {
	t.Parallel()
	c := newCommunity(t, communityParams{spec: oneShot(), bot: trigger.BotPull})
	issue := c.open("eve")
	c.label(issue)
	c.await(func(*trigger.Effect) bool { return true })
	require.Zero(t, c.gh.Count(permissionLookUp), "labelling another person's issue requires access")
	c.edit(issue, "eve", "second text")
	row := c.is("outsider_edit")
	require.Equal(t, []string{"agent"}, c.card(row).Labels)

	t.Log("an edit between reading the card and releasing it")
	seen := c.card(row).Rev
	c.edit(issue, "eve", "third text")
	c.release(row, "?card_rev="+strconv.FormatInt(seen, 10))
	c.is("outsider_edit")

	t.Log("an edit of the title after a release")
	c.release(row, "")
	issue.Edit("eve", "Another title", issue.Body())
	c.tick()
	require.Empty(t, c.fetch())
	c.is("outsider_edit")

	c.release(row, "")
	c.edit(issue, "mona", "a maintainer's text")
	require.Equal(t, []string{"a maintainer's text"}, c.fetch())
}

func TestW15_WhichEditsHold(t *testing.T) {
	t.Parallel()
	labelThenEdit := func(c *community, issue *githubtest.Issue) {
		c.label(issue)
		c.edit(issue, "eve", "second text")
	}
	editThenLabel := func(c *community, issue *githubtest.Issue) {
		c.edit(issue, "eve", "second text")
		c.label(issue)
	}
	known := func(then func(*community, *githubtest.Issue)) func(*community, *githubtest.Issue) {
		return func(c *community, issue *githubtest.Issue) {
			c.poll(issue)
			then(c, issue)
		}
	}
	allow := oneShot()
	allow.Outsiders = trigger.OutsidersAllow
	allowNew := trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}, Outsiders: trigger.OutsidersAllow}
	for name, tc := range map[string]struct {
		communityParams
		story func(*community, *githubtest.Issue)
		held  bool
	}{
		"reader of a private repository": {communityParams{spec: oneShot(), private: true}, labelThenEdit, true},
		"allow":                          {communityParams{spec: allow}, labelThenEdit, false},
		"the outsider's own event":       {communityParams{spec: allowNew}, labelThenEdit, false},
		"a maintainer's move": {communityParams{spec: trigger.SubscriptionSpec{On: trigger.EventFilter{To: "done"}}}, func(c *community, issue *githubtest.Issue) {
			issue.Close("mona")
			c.tick()
			c.edit(issue, "eve", "second text")
		}, true},
		"a member's own issue": {communityParams{spec: oneShot()}, func(c *community, issue *githubtest.Issue) {
			c.repo.Grant("eve", "write")
			labelThenEdit(c, issue)
		}, false},
		"polling, no card yet":             {communityParams{spec: oneShot(), polling: true}, labelThenEdit, true},
		"polling, no card yet, edit first": {communityParams{spec: oneShot(), polling: true}, editThenLabel, false},
		"polling":                          {communityParams{spec: oneShot(), polling: true}, known(labelThenEdit), true},
		"polling, edit first":              {communityParams{spec: oneShot(), polling: true}, known(editThenLabel), false},
		"polling, title in the same second": {communityParams{spec: oneShot(), polling: true}, known(func(_ *community, issue *githubtest.Issue) {
			issue.Label("mona", "agent")
			issue.Edit("eve", "Another title", issue.Body())
		}), true},
		"polling, a maintainer edits": {communityParams{spec: oneShot(), polling: true}, known(func(c *community, issue *githubtest.Issue) {
			c.label(issue)
			c.edit(issue, "mona", "second text")
		}), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.bot = trigger.BotPull
			c := newCommunity(t, tc.communityParams)
			issue := c.open("eve")
			tc.story(c, issue)
			if tc.polling {
				c.poll(issue)
			}
			if !tc.held {
				require.Equal(t, []string{"second text"}, c.fetch())
				return
			}
			require.Empty(t, c.fetch())
			c.is("outsider_edit")
		})
	}
}

func TestW15_AnEditHoldsARetry(t *testing.T) {
	t.Parallel()
	sent := make(chan struct{})
	edited := make(chan struct{})
	var attempts atomic.Int32
	c := newCommunity(t, communityParams{spec: oneShot(), launch: func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if attempts.Add(1) > 1 {
			return trigger.Launched{}, nil
		}
		close(sent)
		<-edited
		return trigger.Launched{}, errors.New("the bot is down")
	}})
	issue := c.open("eve")
	c.label(issue)
	servertest.Recv(t, sent)
	c.edit(issue, "eve", "second text")
	close(edited)
	c.release(c.is("outsider_edit"), "")
	c.is("launched")
}

func TestW15_AnEditHoldsAnApproval(t *testing.T) {
	t.Parallel()
	spec := oneShot()
	spec.Approve = true
	c := newCommunity(t, communityParams{spec: spec})
	issue := c.open("eve")
	c.label(issue)
	row := c.is("approval")
	c.edit(issue, "eve", "second text")
	c.release(row, "")
	c.release(c.is("outsider_edit"), "")
	c.is("launched")
}

func TestW15_TheEndOfAPauseApprovesNothing(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*community, *trigger.Effect){
		"resume":  func(c *community, _ *trigger.Effect) { c.post("subscriptions/ship/resume", "") },
		"release": func(c *community, row *trigger.Effect) { c.release(row, "") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCommunity(t, communityParams{spec: oneShot(), noToken: true})
			c.post("subscriptions/ship/pause", "")
			c.open("eve", "agent")
			end(c, c.is("paused"))
			c.is("outsider")
			c.post("subscriptions/ship/pause", "")
			c.post("subscriptions/ship/resume", "")
			c.is("outsider")
		})
	}
}

func TestW15_Reviews(t *testing.T) {
	t.Parallel()
	c := newCommunity(t, communityParams{spec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindReview}}, If: oneShot().If}})
	pull := c.repo.OpenPull("mona", githubtest.IssueSpec{Title: "Title"})
	c.tick()
	review := func(by string) string {
		pull.Review(by, "approved", "")
		c.lookedUp(t, c.gh)
		c.tick()
		events := slices.DeleteFunc(c.Events(t), func(e trigger.Event) bool { return e.Kind != tracker.KindReview })
		require.Equal(t, by, events[len(events)-1].Actor.ID)
		return events[len(events)-1].Notice.Result
	}
	c.repo.Associate("hidden", "CONTRIBUTOR")
	require.Equal(t, "approved", review("hidden"), "a private member")
	c.label(pull)
	require.Equal(t, "commented", review("eve"))
	c.is("outsider")
}
