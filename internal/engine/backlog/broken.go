package backlog

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withoutBrokenIssues removes the writes that retry one issue's own error from the live writes of a connection.
//
// A broken issue and a broken tracker can send the same response. So an error is the issue's own only if another write
// has succeeded since. One more failing write is removed too: it leaves room for the write that can show this.
func withoutBrokenIssues(ctx context.Context, store trigger.Store, writes []trigger.Effect) ([]trigger.Effect, error) {
	var failing, others []trigger.Effect
	for i := range writes {
		if mayBeOwnError(&writes[i]) {
			failing = append(failing, writes[i])
		} else {
			others = append(others, writes[i])
		}
	}
	if len(failing) <= 1 {
		return others, nil
	}
	succeeded, err := writestate.LatestSuccess(ctx, store, failing)
	unexplained := slices.DeleteFunc(failing, func(row trigger.Effect) bool { return row.FailingSince.Before(succeeded) })
	if len(unexplained) > 0 {
		others = append(others, unexplained[1:]...)
	}
	return others, err
}

// outageStatuses are the HTTP statuses that say nothing about one issue: a rejected token, and a server that is down.
var outageStatuses = []int{401, 502, 503, 504}

// mayBeOwnError reports whether the tracker has responded to a write with an error that may concern only its issue.
func mayBeOwnError(row *trigger.Effect) bool {
	if row.FailingSince.IsZero() || len(row.Errors) == 0 {
		return false
	}
	last := &row.Errors[len(row.Errors)-1]
	responded := last.Status != 0 || last.Said != ""
	return responded && !slices.Contains(outageStatuses, last.Status)
}
