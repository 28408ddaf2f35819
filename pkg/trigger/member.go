package trigger

import "strings"

// memberKindPrefix precedes the stored kind of a members' bot. A replica of 0.9.0 would let such a bot reach
// --bot-networks, but sends nothing to a kind that it doesn't know.
const memberKindPrefix = "member "

// OfMembers reports whether a stored bot belongs to the tenant's members. A Launcher must not let such a bot reach
// anything private (T13, members).
func (s *BotSpec) OfMembers() bool { return strings.HasPrefix(string(s.Kind), memberKindPrefix) }

// SetOfMembers gives a stored bot to the tenant's members, or takes it from them.
func (s *BotSpec) SetOfMembers(theirs bool) {
	s.Kind = s.unmarkedKind()
	if theirs {
		s.Kind = memberKindPrefix + s.Kind
	}
}

func (s *BotSpec) unmarkedKind() BotKind {
	return BotKind(strings.TrimPrefix(string(s.Kind), memberKindPrefix))
}

// MemberUse says whose bots a row of a members' trigger has used. It is empty for other rows.
type MemberUse string

const (
	// MemberOwn rows have used no bot but members' own. Members see all of such a row.
	MemberOwn MemberUse = "own"
	// MemberShared rows have their latest body from a bot with for_members.
	MemberShared MemberUse = "shared"
	// MemberBlamed rows are MemberShared rows that have failed, and whose bot has blamed the member's input.
	MemberBlamed MemberUse = "blamed"
	// MemberOnceShared rows have their latest body from a members' bot, and an earlier one from another bot.
	MemberOnceShared MemberUse = "once_shared"
)

// IsShared reports whether a row has its latest body from a bot with for_members.
func (u MemberUse) IsShared() bool { return u == MemberShared || u == MemberBlamed }

// FailsForMembers reports whether a failure of the row is the members' problem: that of their bot, their action or
// their condition. A bot with for_members fails for the operator, unless it blames the member's input (W30, alerts).
func (e *Effect) FailsForMembers() bool {
	return e.MemberPoison || e.Members == MemberOwn || e.Members == MemberOnceShared || e.Members == MemberBlamed
}

// takenOver reports whether a file has taken the row's subscription or bot from the members since its body was built.
// bot may be nil.
func (e *Effect) takenOver(s *Subscription, bot *Bot) bool {
	if e.Members == "" || bot == nil {
		return false
	}
	return !s.ByMember || (!e.Members.IsShared() && !bot.OfMembers())
}

// MemberUseStep stores a claimed row's Members.
func MemberUseStep(use MemberUse) Step { return SetField("members", use, StateClaimed) }
