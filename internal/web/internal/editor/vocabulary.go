package editor

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Vocabulary has what sentences about triggers need besides the triggers. A page fills in what it
// has: an unknown column is called by its id.
type Vocabulary struct {
	// Boards have the titles of columns. If there are several, sentences name them.
	Boards []api.Board
	// Bots tell which of them are channels.
	Bots []api.Bot
	// Triggers are only needed to say how the others affect a trigger.
	Triggers []api.Subscription
	// Hooks say on which boards pull requests have cards.
	Hooks []api.Hook
	// Names has the display names of declared boards. Without it, sentences have ids.
	Names tracker.NameSource
	// ByMember is set if the trigger that is being edited belongs to the members.
	ByMember bool
	// Called says what the visitor calls triggers and bots.
	Called naming.Names
	// Features limit the menus.
	Features features.Set
	// ReadDirectory returns PeopleList or LabelList of a board, or for "" of all boards. It may be nil.
	ReadDirectory func(board, list string) Directory
}

// MayLaunch reports whether the trigger that is being edited may launch a bot.
func (v *Vocabulary) MayLaunch(bot api.Bot) bool {
	return member.CheckBot(v.ByMember, storedBot(&bot)) == nil
}

// storedBot returns a bot with its name as its id.
func storedBot(bot *api.Bot) *trigger.Bot {
	stored := &trigger.Bot{ID: bot.Name, BotSpec: bot.BotSpec}
	stored.SetOfMembers(bot.ByMember)
	return stored
}

// boardsByName returns the boards with their names as ids, because that is how the API's triggers refer to them.
func (v *Vocabulary) boardsByName() map[string]*tracker.Board {
	boards := make(map[string]*tracker.Board, len(v.Boards))
	for i := range v.Boards {
		boards[v.Boards[i].Name] = &tracker.Board{ID: v.Boards[i].Name, BoardSpec: v.Boards[i].BoardSpec}
	}
	return boards
}

// subscriptions returns Triggers likewise.
func (v *Vocabulary) subscriptions() (all []*trigger.Subscription) {
	for i := range v.Triggers {
		all = append(all, &trigger.Subscription{ID: v.Triggers[i].Name, SubscriptionSpec: v.Triggers[i].SubscriptionSpec})
	}
	return all
}

// TitleOf returns a trigger's title; "" if it has none, or if there is no such trigger.
func (v *Vocabulary) TitleOf(name string) string {
	if i := slices.IndexFunc(v.Triggers, func(s api.Subscription) bool { return s.Name == name }); i >= 0 {
		return v.Triggers[i].Title
	}
	return ""
}

// Mentions returns what a sentence calls each of the named triggers.
func (v *Vocabulary) Mentions(names []string) (out []string) {
	for _, name := range names {
		if v.Called.ForMembers() {
			out = append(out, v.Called.Mention(name))
		} else {
			out = append(out, wording.Trigger(name, v.TitleOf(name)))
		}
	}
	return out
}

// BotsFor returns the names of the bots that have a use.
func (v *Vocabulary) BotsFor(use *BotUse) (names []string) {
	for i := range v.Bots {
		if UseOf(&v.Bots[i]) == use && v.MayLaunch(v.Bots[i]) {
			names = append(names, v.Bots[i].Name)
		}
	}
	return names
}

// kindOfBot returns "" if there is no such bot.
func (v *Vocabulary) kindOfBot(name string) trigger.BotKind {
	if name == useNotify.Placeholder() {
		return trigger.BotSlack
	}
	if bot := v.botNamed(name); bot != nil {
		return bot.KindOf()
	}
	return ""
}

func (v *Vocabulary) botNamed(name string) *api.Bot {
	if i := slices.IndexFunc(v.Bots, func(b api.Bot) bool { return b.Name == name }); i >= 0 {
		return &v.Bots[i]
	}
	return nil
}

// lacksBot reports whether a trigger's bot was deleted. A menu's placeholder is no bot.
func (v *Vocabulary) lacksBot(name string) bool {
	return tracker.ValidName(name) && v.botNamed(name) == nil
}

// isChannel reports whether a bot is a channel that gets a message.
func (v *Vocabulary) isChannel(bot string) bool {
	return v.kindOfBot(bot) == trigger.BotSlack
}

// BoardNamed returns nil if there is no such board.
func (v *Vocabulary) BoardNamed(name string) *tracker.Board {
	if i := slices.IndexFunc(v.Boards, func(b api.Board) bool { return b.Name == name }); i >= 0 {
		return &tracker.Board{BoardSpec: v.Boards[i].BoardSpec}
	}
	return nil
}

// Rule returns the words of a trigger.
func (v *Vocabulary) Rule(s *trigger.SubscriptionSpec) *words.Rule {
	board := v.BoardNamed(s.On.BoardID)
	names := words.Names{Board: board, Source: v.Names, OnlyBoard: board != nil && len(v.Boards) == 1, Channel: v.isChannel(s.BotID), Private: true}
	if bot := v.botNamed(s.BotID); bot != nil {
		names.Webhook = bot.ByMember && UseOf(bot) == useCall
		if bot.ByMember {
			names.BotName = cmp.Or(bot.Title, member.ShownName(bot.Name))
		} else {
			names.BotTitle = bot.Title
		}
		if v.ByMember {
			names.Receiver = new(words.ReceiverOf(bot.Name, storedBot(bot)))
		}
	} else if v.ByMember && v.lacksBot(s.BotID) {
		names.Receiver = new(words.ReceiverOf(s.BotID, nil))
	}
	return words.Of(s, names)
}
