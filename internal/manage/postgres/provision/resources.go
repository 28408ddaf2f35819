package provision

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The names of a tenant's bots and triggers, beside those of the offered actions.
const (
	feedBot     = "app"
	feedTrigger = "sync"
	// ProblemsBot gets the launches that update triggerd.member_problems.
	ProblemsBot     = "app-problems"
	problemsTrigger = "app-problems"
	// takenSuffix follows a name that one of the tenant's own bots or triggers has.
	takenSuffix = "-provided"
)

// idSeed gives a name the same id each time. So an action that is offered again repairs the triggers that used it.
const idSeed = "application"

// RoleOf returns ProblemsBot, or the name of the action that a bot with `handler` stands for.
func RoleOf(botID string) string { return strings.TrimSuffix(tracker.NameOf(botID), takenSuffix) }

// offers has the application's actions by name.
type offers struct {
	byName map[string]pgoutbox.Offer
	// digest changes with the actions.
	digest string
}

func newOffers(byName map[string]pgoutbox.Offer) offers {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", byName)) // which sorts the keys
	return offers{byName: byName, digest: hex.EncodeToString(sum[:8])}
}

// resources changes the bots and triggers of one tenant.
type resources struct {
	*Provisioner
	tenantID string
	refs     *config.References
	triggers []trigger.Subscription
}

func (p *Provisioner) updateResources(ctx context.Context, tenantID string, offered offers) (err error) {
	r := &resources{Provisioner: p, tenantID: tenantID}
	if r.refs, err = config.ReadReferences(ctx, p.Store, tenantID); err != nil {
		return err
	}
	if r.triggers, err = p.Store.Subscriptions().List(ctx, tenantID); err != nil {
		return err
	}
	if err := r.addFeed(ctx); err != nil {
		return err
	}
	if err := r.addProblems(ctx); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(offered.byName)) {
		if err := r.offer(ctx, name, offered.byName[name]); err != nil {
			return err
		}
	}
	return r.withdrawOthers(ctx, offered)
}

// addFeed leaves any feed of the tenant as it is, also a signed or a disabled one.
func (r *resources) addFeed(ctx context.Context) error {
	if slices.ContainsFunc(r.triggers, func(s trigger.Subscription) bool { return s.Feed }) {
		return nil
	}
	return r.addTrigger(ctx, feedTrigger, feedBot, trigger.SubscriptionSpec{Feed: true, Compact: true})
}

func (r *resources) addProblems(ctx context.Context) error {
	bot := r.handlerBot(ProblemsBot)
	if bot != nil && slices.ContainsFunc(r.triggers, func(s trigger.Subscription) bool { return s.BotID == bot.ID }) {
		return nil
	}
	spec := trigger.SubscriptionSpec{Title: "Report problems to the application", When: "event.problem.by_member"}
	spec.On.Kinds = trigger.ProblemKinds()
	return r.addTrigger(ctx, problemsTrigger, ProblemsBot, spec)
}

// handlerBot returns the bot with a role, or nil.
func (r *resources) handlerBot(role string) *trigger.Bot {
	for _, name := range []string{role, role + takenSuffix} {
		if bot := r.refs.Bots[name]; bot != nil && bot.Handler {
			return bot
		}
	}
	return nil
}

// newBot returns a bot that is not stored yet.
func (r *resources) newBot(role string) *trigger.Bot {
	name := role
	if r.refs.Bots[name] != nil {
		name += takenSuffix
	}
	return config.Bots.New(r.tenantID, tracker.NewID(name, idSeed))
}

// offer adds or updates an action. It leaves a signed action with that name, which the application has provisioned itself.
func (r *resources) offer(ctx context.Context, name string, offer pgoutbox.Offer) error {
	bot := r.handlerBot(name)
	spec := trigger.BotSpec{Handler: true, ForMembers: true}
	switch own := r.refs.Bots[name]; {
	case bot != nil:
		spec = config.Shown(bot.BotSpec)
	case own != nil && own.ForMembers:
		return nil
	default:
		bot = r.newBot(name)
	}
	spec.Title = offer.Title
	spec.NeedsCard = offer.NeedsCard
	spec.Inputs = nil
	for _, in := range offer.Inputs {
		spec.Inputs = append(spec.Inputs, trigger.BotInput{Name: in.Name, Title: in.Title, Type: trigger.InputType(in.Type), Optional: in.Optional})
	}
	return r.saveBot(ctx, bot, &spec)
}

// saveBot gives a bot a spec, and writes the bot unless that changes nothing that an offer describes.
func (r *resources) saveBot(ctx context.Context, bot *trigger.Bot, spec *trigger.BotSpec) error {
	was := *bot
	if found := config.Set(r.refs, &config.Bots, bot, spec); len(found) > 0 {
		return fmt.Errorf("the bot %s: %w", bot.Name(), &found[0])
	}
	isSame := was.Title == bot.Title && slices.Equal(was.Inputs, bot.Inputs) && was.ActsOnCard() == bot.ActsOnCard()
	if was.Revision > 0 && isSame {
		return nil
	}
	config.Bots.Edited(bot, r.Store.Now())
	r.refs.Bots[bot.Name()] = bot
	return r.Store.Bots().Save(ctx, bot)
}

// withdrawOthers deletes the bots of the actions that are no longer offered. Their triggers stay, and are marked.
func (r *resources) withdrawOthers(ctx context.Context, offered offers) error {
	for _, bot := range r.refs.Bots {
		if _, isOffered := offered.byName[RoleOf(bot.ID)]; isOffered || !bot.Handler || !bot.ForMembers {
			continue
		}
		if err := r.Store.Bots().Delete(ctx, r.tenantID, bot.ID, bot.Revision); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
		// Under a pause, the bot's remaining launches would never end.
		if _, err := r.Dead.Resume(ctx, r.tenantID, bot.ID); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
	}
	return nil
}

// addTrigger creates a trigger, and first the bot with a role, unless the tenant has that bot.
func (r *resources) addTrigger(ctx context.Context, name, role string, spec trigger.SubscriptionSpec) error {
	bot := r.handlerBot(role)
	if bot == nil {
		bot = r.newBot(role)
		if err := r.saveBot(ctx, bot, &trigger.BotSpec{Handler: true}); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(r.triggers, func(s trigger.Subscription) bool { return s.Name() == name }) {
		name += takenSuffix
	}
	kind := &config.Subscriptions
	sub := kind.New(r.tenantID, tracker.NewID(name, idSeed))
	spec.BotID = bot.Name()
	if found := config.Set(r.refs, kind, sub, &spec); len(found) > 0 {
		return fmt.Errorf("the trigger %s: %w", name, &found[0])
	}
	kind.Edited(sub, r.Store.Now())
	if err := kind.Switch(sub).Enable(ctx, r.Store, r.tenantID); err != nil {
		return err
	}
	return r.Store.Subscriptions().Save(ctx, sub)
}
