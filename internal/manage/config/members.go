package config

import (
	"slices"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkMemberBot checks what members' bots, and those that are open to members, may be (T13, members).
func (r *References) checkMemberBot(was, b *trigger.Bot) []tracker.FieldError {
	kind := b.KindOf()
	if b.OfMembers() && kind != trigger.BotHTTP && kind != trigger.BotSlack {
		return []tracker.FieldError{{Field: "kind", Want: "must be http or slack for a member's bot"}}
	}
	if b.OfMembers() && b.Handler {
		return []tracker.FieldError{{Field: "handler", Want: "is not allowed for a member's bot"}}
	}
	if b.OfMembers() && b.ForMembers {
		return []tracker.FieldError{{Field: "for_members", Want: "is only for an editor's bot: members' triggers can always launch members' bots"}}
	}
	isFeed := func(s *trigger.Subscription) bool { return s.Feed && s.BotID == b.ID }
	if b.ForMembers && !was.ForMembers && slices.ContainsFunc(r.subscriptions(), isFeed) {
		return []tracker.FieldError{{Field: "for_members", Want: "is not allowed for the feed's bot: give members another bot"}}
	}
	return nil
}

// checkMemberTrigger checks that a trigger may launch its bot, and what a members' trigger may be.
func (r *References) checkMemberTrigger(s *trigger.Subscription) (found []tracker.FieldError) {
	reject := func(field, want string) { found = append(found, tracker.FieldError{Field: field, Want: want}) }
	if bot := r.Bots[tracker.NameOf(s.BotID)]; bot != nil {
		if err := member.CheckBot(s.ByMember, bot); err != nil {
			reject("bot", err.Error())
		}
		if s.Feed && bot.ForMembers {
			reject("bot", "a feed's bot can't have for_members: give members another bot")
		}
	}
	if !s.ByMember {
		return found
	}
	if s.Feed {
		reject("feed", "is not allowed in a member's trigger")
	}
	if !member.MayUseKinds(s.On.Kinds) {
		reject("on.kinds", "must be events of cards in a member's trigger, such as card.moved")
	}
	for path, action := range s.Actions() {
		if action.Create != nil && action.Create.Issue {
			reject(path+".create.issue", "is not allowed in a member's trigger")
		}
	}
	return found
}
