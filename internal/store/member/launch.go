package member

import (
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// CheckBot returns an error unless a trigger may launch a bot. byMember says whose trigger it is.
func CheckBot(byMember bool, bot *trigger.Bot) error {
	switch {
	case bot.OfMembers() && !byMember:
		return fmt.Errorf("%s is a members' bot, which only their triggers launch", bot.Name())
	case byMember && !bot.OfMembers() && !bot.ForMembers:
		return fmt.Errorf("%s is not open to members' triggers: choose another bot, or ask an editor to set for_members", bot.Name())
	}
	return nil
}

// CheckAttempt is CheckBot for a row's next attempt. A stored body counts as its author's, even if a file has since
// taken over the trigger or the bot. sub is nil if it was deleted.
func CheckAttempt(row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot) error {
	hasBody := row.Rendered != "" || (row.Plan != nil && row.Plan.Body != "")
	if sub != nil && !hasBody {
		return CheckBot(sub.ByMember, bot)
	}
	if err := CheckBot(row.Members != "", bot); err != nil {
		return err
	}
	fromMembersBot := row.Members == trigger.MemberOwn || row.Members == trigger.MemberOnceShared
	if hasBody && fromMembersBot != bot.OfMembers() {
		return fmt.Errorf("the launch's body is from before %s changed its owner: rerun the launch", bot.Name())
	}
	return nil
}

// NextUse returns a row's Members once it has a new body for a bot.
func NextUse(row *trigger.Effect, sub *trigger.Subscription, bot *trigger.Bot) trigger.MemberUse {
	switch {
	case !sub.ByMember:
		return ""
	case !bot.OfMembers():
		return trigger.MemberShared
	case row.Members == trigger.MemberOwn:
		return trigger.MemberOwn
	}
	return trigger.MemberOnceShared
}

// Inherit gives the row of a `then` the owner of its launch. A member's action could copy the errors of another's bot
// to the card, so it doesn't get them.
func Inherit(then, launch *trigger.Effect) {
	if launch.Members == "" {
		return
	}
	then.Members = trigger.MemberOwn
	failed := then.Cue.Moment == trigger.MomentFailed || then.Cue.Run.State == trigger.RunFailed
	if failed && !SeesAll(launch) {
		then.Cue.Run = trigger.RunFacts{State: then.Cue.Run.State, Text: hiddenError}
	}
}
