package trigger

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// NeedsRetry reports whether the row has failed, and no later run has made that good.
func (e *Effect) NeedsRetry() bool { return e.State == StateFailed && e.MadeGoodBy == "" }

// MakesGood reports whether the row's run has succeeded, started after a failed launch of the same subscription,
// and has done what that launch requested. Both rows must be of one card.
func (e *Effect) MakesGood(failed *Effect) bool {
	if e.Outcome != OutcomeSucceeded || !failed.NeedsRetry() || !failed.Job().ForBot() || e.SubscriptionID != failed.SubscriptionID {
		return false
	}
	requested := failed.CreatedAt
	if n := len(failed.History); n > 0 {
		requested = failed.History[n-1].At
	}
	isLater := cmp.Or(e.AcceptedAt().Compare(cmp.Or(failed.AcceptedAt(), requested)), cmp.Compare(e.ID, failed.ID)) > 0
	return isLater && (e.gotWholeStory() || reflect.DeepEqual(e.request(), failed.request()))
}

// gotWholeStory reports whether the run was an agent's, which reads the card's earlier requests too.
func (e *Effect) gotWholeStory() bool {
	work := e.LatestRun().Work
	return work != nil && work.Conversation != ""
}

// launchRequest is what distinguishes two launches of one subscription and card.
type launchRequest struct {
	argsDigest, comment string
	added, removed      []string
	// kind and data are those of a custom event. data is decoded, so that the order of its keys doesn't count.
	kind string
	data any
}

func (e *Effect) request() launchRequest {
	event := &e.Event
	r := launchRequest{
		argsDigest: cmp.Or(e.ArgsDigest, noArgs),
		comment:    cmp.Or(event.LateComment, event.CommentID), // events of older versions have no text
		added:      slices.Sorted(slices.Values(event.Added)),
		removed:    slices.Sorted(slices.Values(event.Removed)),
	}
	if event.Comment != nil {
		r.comment = strings.TrimSpace(event.Comment.Text)
	}
	if event.Source == SourceExternal {
		r.kind = string(event.Kind)
		r.data, _ = decodeJSON(event.Data)
	}
	return r
}

// noArgs is the ArgsDigest of a launch without args.
const noArgs = "none"

// SetArgs sets ArgsDigest from the evaluated args and vars. Those can't be read from the body, which
// a bot's template may replace, and which most rows don't keep.
func (e *Effect) SetArgs(args, vars map[string]string) {
	if len(args)+len(vars) == 0 {
		e.ArgsDigest = noArgs
		return
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", args, vars)) // fmt sorts the keys
	e.ArgsDigest = hex.EncodeToString(sum[:16])
}

// WithArgsDigest makes the step also store an Effect.ArgsDigest, unless that is empty. Each step that stores a
// body needs it, because later attempts don't evaluate the args again.
func (s Step) WithArgsDigest(digest string) Step {
	if digest != "" {
		s.Set["args_digest"] = digest
	}
	return s
}
