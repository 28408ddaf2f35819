// Package naming says what people call a trigger or a bot. Code that builds a sentence asks it, as it asks package
// display for a label.
//
// Operators read the stored names, which files and commands need. Members never do: for them, a trigger without a
// title is called by its sentence.
package naming

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deletedTrigger is what members call a trigger that no longer exists.
const deletedTrigger = "a deleted trigger"

// sentenceMaxBytes limits a sentence that stands for a name.
const sentenceMaxBytes = 240

// Config finds a tenant's resources by their names or ids. It may read them when it is first asked.
type Config interface {
	// Trigger and Bot return nil if there is no such resource.
	Trigger(id string) *trigger.Subscription
	Bot(id string) *trigger.Bot
	// HasOneBoard reports whether a sentence can omit the board.
	HasOneBoard() bool
}

// Names has the names that one reader reads. The zero value is for an operator, and finds no title.
type Names struct {
	config     Config
	source     tracker.NameSource
	forMembers bool
}

// New returns the names for members, or for operators. source may be nil.
func New(config Config, source tracker.NameSource, forMembers bool) Names {
	return Names{config, source, forMembers}
}

// ForMembers reports whether the reader is a member.
func (n Names) ForMembers() bool { return n.forMembers }

func (n Names) find(id string) *trigger.Subscription {
	if n.config == nil || id == "" {
		return nil
	}
	return n.config.Trigger(id)
}

// Trigger returns what a heading, a link or a menu calls the trigger with a name or an id; "" for "".
func (n Names) Trigger(id string) string {
	s := n.find(id)
	switch {
	case s != nil:
		return n.Of(s)
	case n.forMembers && id != "":
		return deletedTrigger
	}
	return tracker.NameOf(id)
}

// Of is Trigger for a trigger that the caller has. It need not be saved.
func (n Names) Of(s *trigger.Subscription) string {
	if s.Title != "" || !n.forMembers {
		return cmp.Or(s.Title, s.Name())
	}
	shown := member.Trigger(s)
	names := words.Names{Source: n.source, OnlyBoard: n.config.HasOneBoard(), Private: true}
	if n.source != nil {
		names.Board = n.source.Board(s.On.BoardID)
	}
	if s.BotID != "" {
		names.Receiver = new(n.receiver(s.BotID))
	}
	sentence := words.Of(&shown.SubscriptionSpec, names).Gist().String()
	return tracker.Clip(display.Clean(sentence), sentenceMaxBytes)
}

// Mention is Trigger within a sentence: a title or a trigger's sentence has quotation marks.
func (n Names) Mention(id string) string {
	if s := n.find(id); s != nil {
		return n.MentionOf(s)
	}
	return n.Trigger(id)
}

// TheTrigger is Mention with its noun: "the trigger “Triage”".
func (n Names) TheTrigger(id string) string {
	if n.forMembers && n.find(id) == nil {
		return deletedTrigger
	}
	return "the trigger " + n.Mention(id)
}

// MentionOf is Mention for a trigger that the caller has.
func (n Names) MentionOf(s *trigger.Subscription) string {
	if n.forMembers {
		return wording.Trigger(s.Name(), n.Of(s))
	}
	return wording.Trigger(s.Name(), s.Title)
}

// Bot returns what a heading, a link or a menu calls the bot with a name or an id; "" for "".
func (n Names) Bot(id string) string {
	if !n.forMembers || id == "" {
		return tracker.NameOf(id)
	}
	return n.receiver(id).Name
}

// Sends says what a trigger does with a bot: "notify Slack", or for operators "launch coder".
func (n Names) Sends(botID string) string {
	if !n.forMembers {
		return "launch " + tracker.NameOf(botID)
	}
	return n.receiver(botID).Does()
}

// BotMention is Bot within a sentence. For members, it has a noun: "the webhook “zapier”".
func (n Names) BotMention(id string) string {
	if !n.forMembers || id == "" {
		return tracker.NameOf(id)
	}
	return n.receiver(id).Mention()
}

func (n Names) receiver(botID string) words.Receiver {
	return words.ReceiverOf(botID, n.config.Bot(botID))
}

// TheBoard returns what a sentence calls a board, which may be deleted: "the board “Website”".
func (n Names) TheBoard(id string) string {
	title := display.On(n.source, id).Board()
	if title == display.DeletedBoard {
		return "a board"
	}
	return "the board “" + title + "”"
}
