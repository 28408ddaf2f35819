package handler

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// statusPageExpired is Laravel's response to a request without a CSRF token.
const statusPageExpired = 419

// failure returns nil if the handler has committed, and otherwise a *trigger.LaunchError. Its text is the same for all
// tenants, so that `triggerd status` names a failing handler once.
func (a *attempt) failure() error {
	failed := &trigger.LaunchError{Definite: true, Host: a.host, Status: a.status}
	failed.Received = a.Outcome == pgoutbox.RolledBack || a.Outcome == pgoutbox.Locked
	switch a.Outcome {
	case pgoutbox.Stored:
		return nil
	case pgoutbox.Declined:
		reason := redact.Line(a.Message)
		return &trigger.LaunchError{Message: "the application has declined the action", Said: reason, MemberMessage: reason, Permanent: true, Definite: true}
	case pgoutbox.NotOffered:
		failed.Message = "the application doesn't offer this action: call triggerd.offer"
		failed.Permanent = true
	case pgoutbox.NotCopied:
		failed.Message = "the application's PostgreSQL doesn't copy this tenant: import or delete the tenant"
	case pgoutbox.Locked:
		failed.Message = "the application's handler has received the ticket, and has not ended its transaction in time"
		failed.Definite = false
	case pgoutbox.Open, pgoutbox.RolledBack, pgoutbox.Unused:
		failed.Message = "the application's handler at " + a.host + a.explanation()
	}
	return failed
}

// explanation says what the handler did instead of a commit, and what the usual cause is.
func (a *attempt) explanation() string {
	if a.status == 0 {
		return ": " + a.noResponse
	}
	returned := strings.TrimRight(fmt.Sprintf(" returned %d %s", a.status, http.StatusText(a.status)), " ")
	isSuccess := a.status/100 == 2
	switch {
	case a.Outcome == pgoutbox.RolledBack && isSuccess:
		return returned + ", but didn't commit: commit the transaction of triggerd.receive, also if that returns null"
	case a.Outcome == pgoutbox.RolledBack:
		return returned + ", and didn't commit"
	case isSuccess:
		return returned + ", but didn't receive the ticket: check the address, and pass the request's body to triggerd.receive on this database"
	case a.status/100 == 3:
		return returned + ": redirects are not followed, so correct the address, or exempt the route from the sign-in"
	}
	switch a.status {
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return returned + ": check the address, whose route must take POST"
	case http.StatusForbidden, statusPageExpired, http.StatusUnprocessableEntity:
		return returned + ": exempt the route from the CSRF check"
	case http.StatusUnauthorized:
		return returned + ": exempt the route from the sign-in"
	}
	return returned
}
