package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// botTestTimeout limits a test launch. A person waits for it.
const botTestTimeout = 15 * time.Second

// BotTest is what became of a test launch.
type BotTest struct {
	Accepted bool   `json:"accepted"`
	Status   int    `json:"status,omitempty" doc:"the HTTP status of the response"`
	TookMS   int64  `json:"took_ms"`
	Answer   string `json:"answer,omitempty" doc:"an excerpt of the response, with possible secrets removed"`
	Error    string `json:"error,omitempty" doc:"why the launch was not accepted"`
	RunID    string `json:"run_id,omitempty"`
	URL      string `json:"url,omitempty" doc:"the run's URL"`

	Exchange *trigger.Exchange `json:"exchange,omitempty" doc:"the HTTP request and its response, as a launch records them"`
}

// Text describes the result for people.
func (t *BotTest) Text() string {
	after := "after " + wording.Span(time.Duration(t.TookMS)*time.Millisecond)
	switch {
	case !t.Accepted && t.Answer != "":
		return wording.Sentence(t.Error) + " Response: " + t.Answer
	case !t.Accepted:
		return wording.Sentence(t.Error)
	case t.Status == 0:
		return "Accepted " + after + "."
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s %s. %s", t.Status, http.StatusText(t.Status), after, t.Answer))
}

func (a *API) registerBotTest(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/bots/{name}/test", func(ctx context.Context, in *struct {
		ResourceInput
		Body *Bot
	},
	) (*one[BotTest], error) {
		bot, err := a.botDraft(ctx, &in.ResourceInput, in.Body)
		if err != nil {
			return nil, err
		}
		noteChange(ctx, "bot", bot.ID, nil, newBot(nil, bot)) // where the launch was sent
		return a.botTry(ctx, bot)
	}, named("test-bot", "Send the bot a launch with a sample card, marked as a test. With a body, the bot is tested as it would be after that edit, or before it is created. Nothing is stored."),
		newCallLimit(4, false).apply, func(o *huma.Operation) { o.MaxBodyBytes = resourceMaxBytes })
}

// botDraft returns the stored bot with an edit, or a new one. All rules of a save apply. So a stored
// token goes nowhere else, and nobody reaches by a test what a bot may not reach.
func (a *API) botDraft(ctx context.Context, in *ResourceInput, draft *Bot) (*trigger.Bot, error) {
	bot, err := a.Store.Bots().Get(ctx, in.Tenant, in.Name)
	isNew := errors.Is(err, tracker.ErrNotFound) && draft != nil
	if isNew {
		id, _ := newID(ctx)
		bot, err = config.Bots.New(in.Tenant, tracker.NewID(in.Name, id)), nil
		setOwner(ctx, bot, a.Store.Now())
	}
	if err == nil {
		err = checkOwner(ctx, bot)
	}
	if err != nil {
		return nil, a.fail(err)
	}
	if draft == nil {
		return bot, nil
	}
	if draft.Name != in.Name {
		return nil, a.refuse(tracker.Fieldf("name", "must be the name in the path"))
	}
	refs, err := a.references(ctx, in.Tenant)
	if err != nil {
		return nil, a.fail(err)
	}
	if err := botResource(a).set(ctx, refs, bot, &draft.BotSpec); err != nil {
		return nil, a.refuse(err)
	}
	s, secret := config.Bots.Secret(bot), draft.Secret
	if secret == "" && *s.Is == "" && !s.Optional {
		if !isNew {
			return nil, a.refuse(tracker.Fieldf("secret", config.SecretMoved))
		}
		if s.New != nil {
			secret = s.New() // the bot can't check it yet
		}
	}
	if _, err := s.Set(a.Sealer, secret); err != nil {
		return nil, a.refuse(err)
	}
	return bot, nil
}

// botTry sends the test launch.
func (a *API) botTry(ctx context.Context, bot *trigger.Bot) (*one[BotTest], error) {
	switch {
	case bot.Kind == trigger.BotPull:
		return nil, huma.Error409Conflict("triggerd sends nothing to bots of the kind pull: start one, and check whether it fetches")
	case a.Runs.Launcher == nil:
		return nil, huma.Error409Conflict("sending a test launch requires a running server")
	}
	request, err := a.testLaunch(ctx, bot)
	if err != nil {
		return nil, a.refuse(err)
	}
	if isMember(ctx) {
		if err := a.checkRunLimit(ctx, bot.TenantID); err != nil {
			return nil, a.fail(err)
		}
		defer member.AddUsage(ctx, &a.Logger, a.Store, a.Store, bot.TenantID, member.Runs(1, a.Store.Now()))
	}
	out := BotTest{}
	request.Record = func(x *trigger.Exchange) {
		x.At = a.Store.Now()
		out.Exchange = x
	}
	judge := request.Judge
	request.Judge = func(status int, body []byte) (bool, trigger.Launched, error) {
		out.Status, out.Answer = status, launch.Excerpt(string(body), request)
		if judge == nil {
			return true, trigger.Launched{}, nil
		}
		return judge(status, body)
	}
	ctx, cancel := context.WithTimeout(ctx, botTestTimeout)
	defer cancel()
	began := time.Now()
	run, err := a.Runs.Launcher.Launch(ctx, *request)
	out.TookMS = time.Since(began).Milliseconds()
	if refused, ok := errors.AsType[*trigger.LaunchError](err); ok {
		out.Status, out.Answer, out.Error = refused.Status, refused.Said, refused.Message
	} else if err != nil {
		out.Error = "the request failed"
	}
	run = run.Clean()
	out.Accepted, out.RunID, out.URL = err == nil, run.RunID, run.URL
	return &one[BotTest]{out}, nil
}

// testLaunch returns a launch of a card that does not exist. Its args are those of a subscription
// that launches the bot, if there is one.
func (a *API) testLaunch(ctx context.Context, bot *trigger.Bot) (*trigger.LaunchRequest, error) {
	now, key := a.Store.Now(), bot.TenantID+"/test/"+uuid.NewString()
	card := &tracker.Card{
		TenantID: bot.TenantID, ID: uuid.NewString(), BoardID: "test", ColumnID: "ready", Number: 1, Rev: 1, CreatedAt: now, UpdatedAt: now,
		Title: "A test launch", Body: "This card does not exist. Somebody tries whether the bot answers.", Labels: []string{"test"},
		OpenedBy: actor(ctx).Login(),
	}
	if bot.OfMembers() {
		card.Title = "A test"
		card.Body = "This card does not exist. Somebody is testing the address."
	}
	sub := &trigger.Subscription{ID: "test", Revision: 1}
	subs, err := a.Store.Subscriptions().List(ctx, bot.TenantID)
	if err != nil {
		return nil, err
	}
	for i := range subs {
		if subs[i].BotID == bot.ID {
			sub = &subs[i]
			break
		}
	}
	if err := a.likeRealCard(ctx, card, sub, subs); err != nil {
		return nil, err
	}
	event := trigger.Event{TenantID: bot.TenantID, Source: trigger.SourceBoard, PagesURL: a.PagesURL(), BoardEvent: tracker.BoardEvent{
		EID: key, Kind: tracker.KindMoved, At: now, Actor: actor(ctx), BoardID: card.BoardID, CardID: card.ID, Card: card.Name(), CardRev: 1,
		ToColumn: card.ColumnID, After: card.Snapshot(),
	}}
	event.Names = declared.NewNames(ctx, a.Store.Boards(), a.Store, bot.TenantID)
	args, err := match.Stored(sub).LaunchArgs(&event, card)
	if err != nil {
		return nil, &trigger.RefusedError{Why: "the args of the trigger " + sub.Name() + " can't be evaluated for a sample card: " + err.Error()}
	}
	vars, err := match.Stored(sub).LaunchVars(&event, card)
	if err != nil {
		return nil, &trigger.RefusedError{Why: "the vars of the trigger " + sub.Name() + " can't be evaluated for a sample card: " + err.Error()}
	}
	r := &trigger.LaunchRequest{Key: key, Attempt: 1, Test: true, Bot: bot.BotSpec, TenantID: bot.TenantID, EffectID: key, SubscriptionID: sub.ID, BotID: bot.ID}
	own := match.BudgetedBot(bot)
	if r.Judge, err = own.Judge(); err != nil {
		return nil, err
	}
	body := trigger.LaunchBody{
		Type: launch.TypeTest, EffectID: key, TenantID: bot.TenantID, Event: trigger.LaunchEvent{ID: key, Event: event},
		Card:         &trigger.LaunchCard{ID: card.ID, Name: card.Name(), Key: card.AppKey, Rev: card.Rev, Title: card.Title, Body: card.Body},
		Subscription: trigger.LaunchSubscription{ID: sub.ID, Name: sub.Name(), Revision: sub.Revision},
		Bot:          trigger.LaunchBot{ID: bot.ID, Name: bot.Name()}, Args: args, Vars: vars,
	}
	if isWorded := bot.KindOf() == trigger.BotSlack || bot.Body != ""; isWorded && card.OnDeclaredBoard {
		if err := message.Complete(ctx, &body, message.Sources{Row: &trigger.Effect{}, Trigger: sub, Card: card, Tables: a.Store}); err != nil {
			return nil, err
		}
	}
	if bot.Names {
		body.Names = message.NamesIn(&body, sub, card)
	}
	sample := &match.Launch{Event: &event, Card: card, Args: args, Key: key, Message: message.Plain(&body)}
	if bot.KindOf() == trigger.BotSlack {
		if body.SlackText, err = match.Stored(sub).SlackText(sample); err != nil {
			return nil, &trigger.RefusedError{Why: err.Error()}
		}
	}
	if r.URLValues, err = own.URLValues(sample, nil); err != nil {
		return nil, &trigger.RefusedError{Why: "nothing was sent for the sample card: " + err.Error()}
	}
	if bot.Body != "" {
		if r.Body, err = own.Body(sample); err != nil {
			return nil, &trigger.RefusedError{Why: err.Error()}
		}
	} else {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		r.Body = string(text)
	}
	for to, sealed := range map[*[]byte]trigger.Sealed{&r.Secret: bot.Secret, &r.NextSecret: bot.NextSecret} {
		if sealed == "" {
			continue
		}
		if *to, err = a.Sealer.Open(trigger.BotOwner(bot.TenantID, bot.ID), sealed); err != nil {
			return nil, &trigger.RefusedError{Why: "the bot's secret can't be decrypted with this seal key"}
		}
	}
	return r, nil
}
