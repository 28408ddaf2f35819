package ops

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// sharedIDLength is the length of a shared cause's id. An EffectCause.ID is longer.
const sharedIDLength = 12

// The reasons of causes for which launches only wait.
const (
	reasonBusy trigger.Reason = "busy"
	// reasonBreaker is for an open circuit breaker that no error of a pending row explains, as after failed runs.
	reasonBreaker trigger.Reason = "breaker"
)

func isSharedID(id string) bool { return len(id) == sharedIDLength }

// sharedCause is why a row has failed, in terms that are the same in every tenant. It ignores the error's text,
// which may quote each card. A failures.Batch must have each field of the row that it depends on.
type sharedCause struct {
	reason trigger.Reason
	status int
	// host is where the failed request went. Without a recorded one, owner names what failed, such as "bot billing".
	host, owner string
	// byMember keeps members' failures apart from the operator's at the same host.
	byMember bool
}

func sharedCauseOf(row *trigger.Effect) sharedCause {
	last := wording.LastError(row.Errors)
	if row.RunFailed() || row.Reason == trigger.ReasonLeaseExhausted { // its errors are those of earlier attempts
		last = &trigger.AttemptError{}
	}
	c := sharedCause{reason: row.Reason, status: last.Status, byMember: row.FailsForMembers()}
	switch job := row.Job(); {
	case row.Reason == trigger.ReasonPoison, job == trigger.JobEvent:
		c.owner = "an event"
		if id, _, ok := engine.FailedEvaluation(row); ok {
			c.owner = "the condition of trigger " + tracker.NameOf(id)
		}
	case job.ForBot():
		if c.host = strings.ToLower(last.Host); c.host == "" {
			c.owner = "bot " + tracker.NameOf(row.BotID)
		}
	case job.IsAction():
		c.owner = "an action of trigger " + tracker.NameOf(row.SubscriptionID)
	case job == trigger.JobLookUp:
		c.owner = "a webhook of connection " + tracker.NameOf(row.HookID)
	case row.HookID != "":
		c.owner = "connection " + tracker.NameOf(row.HookID)
	case job == trigger.JobProjection:
		c.owner = "projection " + tracker.NameOf(row.ProjectionID)
	default:
		c.owner = "work of the kind " + string(row.Kind)
	}
	return c
}

func (c sharedCause) id() string {
	text := fmt.Appendf(nil, "%q %d %q %q", c.reason, c.status, c.host, c.owner)
	if c.byMember {
		text = append(text, " members"...)
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:sharedIDLength/2])
}

// String describes the cause, such as "deploy.example returned 401".
func (c sharedCause) String() string {
	subject := cmp.Or(c.host, c.owner)
	switch {
	case c.reason == reasonBusy:
		return subject + " is busy"
	case c.reason == reasonBreaker:
		return subject + " keeps failing"
	case c.reason == trigger.ReasonRunFailed:
		return "a run of " + subject + " failed"
	case c.reason == trigger.ReasonRunLost:
		return "a run of " + subject + " was lost"
	case c.reason == trigger.ReasonLeaseExhausted:
		return "replicas crashed or hung during attempts for " + subject
	case c.host != "" && c.status != 0:
		return subject + " returned " + strconv.Itoa(c.status)
	case c.host != "":
		return subject + " gave no response"
	case c.status != 0:
		return subject + " failed with status " + strconv.Itoa(c.status)
	}
	return subject + " failed"
}

// failureText returns the latest error of a failed row.
func failureText(row *trigger.Effect) string {
	if row.RunFailed() {
		return row.LatestRun().Text
	}
	if _, why, ok := engine.FailedEvaluation(row); ok {
		return why
	}
	return wording.LastError(row.Errors).Text()
}
