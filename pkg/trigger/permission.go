package trigger

import (
	"github.com/triggerd/triggerd/internal/model/consent"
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
	if !reply.Confirms || !r.Unattended() {
		return ""
	}
	if consent.Of(reply.Text) == consent.None {
		return PermissionDenied
	}
	return PermissionAllowed
}
