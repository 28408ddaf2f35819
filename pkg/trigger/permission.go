package trigger

import (
	"github.com/triggerd/triggerd/internal/text/consent"
)

// Permission is the decision about a request for permission.
type Permission string

// The decisions.
const (
	PermissionAllowed Permission = "allowed"
	PermissionDenied  Permission = "denied"
)

// Allows reports whether an answer grants a request for permission. It agrees with what the server has told
// people, and also works with one that tells them nothing.
func (r Reply) Allows() bool {
	return r.Permission != PermissionDenied && consent.Of(r.Text) != consent.None
}

// decide returns what the run's bot makes of a reply; "" if it decides no permission, or the bot's rule is unknown.
func (r *Run) decide(reply *Reply) Permission {
	var scope consent.Scope
	switch {
	case !reply.Confirms:
		return ""
	case r.Unattended():
		scope = consent.Of(reply.Text)
	case r.Work != nil: // a runner of 0.4.0, whose agent always has a worktree
		scope = consent.Literal(reply.Text)
	default:
		return ""
	}
	if scope == consent.None {
		return PermissionDenied
	}
	return PermissionAllowed
}
