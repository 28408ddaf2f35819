package rounds

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkKey begins the entry of Effect.Received for one failed check. Versions up to 0.4.0 write only checksKey.
const checkKey = "check "

// checkKeys names the failed checks that count, and then their commit; nil if there are none.
func checkKeys(pr *tracker.PullRequest) (keys []string) {
	f := pr.Feedback
	for _, c := range f.Checks {
		if c.Counts() {
			keys = append(keys, key(checkKey, c.Key()+" "+f.Head, pr.URL))
		}
	}
	if keys == nil {
		return nil
	}
	return append(keys, key(checksKey, f.Head, pr.URL))
}

// hasLateFailure reports whether a check has failed after the runs that had the other failures of its commit.
func (h *history) hasLateFailure(pr *tracker.PullRequest) bool {
	namesNoCheck := func(o *trigger.Effect) bool {
		return !slices.ContainsFunc(o.Received, func(k string) bool { return strings.HasPrefix(k, checkKey) })
	}
	if h.had(key(checksKey, pr.Feedback.Head, pr.URL), namesNoCheck) {
		return false
	}
	return slices.ContainsFunc(checkKeys(pr), func(k string) bool { return !h.received(k) })
}

// recovered reports whether each check that had failed has passed since.
func recovered(f *tracker.PullFeedback) bool {
	return f.ChecksKnown && !slices.ContainsFunc(f.Checks, func(c tracker.Check) bool { return c.Counts() || c.Rerun })
}
