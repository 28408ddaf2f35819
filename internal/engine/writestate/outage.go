package writestate

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// RefusalsMax is how many issues' writes a tracker may reject in a row before that is an outage.
	RefusalsMax = 10
	// ProbeEvery is how often one more issue is tried during such an outage.
	ProbeEvery = 5 * time.Minute

	// pageRows is how many rows are read at once, and endedPages how many pages are searched for a successful write.
	pageRows   = 200
	endedPages = 5

	// These are statuses of HTTP. The engine does not import net/http.
	statusGone   = 410
	statusLocked = 423
)

// Outage is a tracker's refusal of all writes of a connection (W31, people go first).
type Outage struct {
	Since time.Time
	// Latest is the latest refusal.
	Latest trigger.AttemptError
	// ProbeAt is when the next bulk action may be applied.
	ProbeAt time.Time
}

// ReadOutage returns a connection's outage, or nil.
func ReadOutage(ctx context.Context, store trigger.Store, tenantID, hookID string) (*Outage, error) {
	filter := trigger.EffectFilter{State: trigger.StateFailed, Reason: trigger.ReasonPermanent}
	refused, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Newest: true, Limit: pageRows}.Select(trigger.ViewSummary))
	refused = slices.DeleteFunc(refused, func(row trigger.Effect) bool { return row.HookID != hookID || !isRefusal(&row) })
	if err != nil || countCards(refused) < RefusalsMax {
		return nil, err
	}
	succeeded, err := LatestSuccess(ctx, store, refused)
	refused = slices.DeleteFunc(refused, func(row trigger.Effect) bool { return !lastError(&row).At.After(succeeded) })
	if err != nil || countCards(refused) < RefusalsMax {
		return nil, err
	}
	slices.SortFunc(refused, func(a, b trigger.Effect) int { return lastError(&a).At.Compare(lastError(&b).At) })
	outage := &Outage{Since: lastError(&refused[0]).At, Latest: lastError(&refused[len(refused)-1])}
	for i := range refused {
		if row := &refused[i]; row.Bulk { // another rule that keeps failing must not postpone the probe
			outage.ProbeAt = lastError(row).At.Add(ProbeEvery)
		}
	}
	return outage, nil
}

// isRefusal reports whether a failed row is a write to an issue that is neither locked nor gone.
func isRefusal(row *trigger.Effect) bool {
	if row.Job() != trigger.JobWriteBack || len(row.Errors) == 0 {
		return false
	}
	status := lastError(row).Status
	return status != statusLocked && status != statusGone
}

func lastError(row *trigger.Effect) trigger.AttemptError { return row.Errors[len(row.Errors)-1] }

func countCards(rows []trigger.Effect) int {
	cards := make(map[string]bool)
	for i := range rows {
		cards[rows[i].CardID] = true
	}
	return len(cards)
}

// LatestSuccess returns when a write of the failing rows' connection last succeeded; zero if none is found. It reads
// the finished rows from the newest back to the oldest failing one.
func LatestSuccess(ctx context.Context, store trigger.Store, failing []trigger.Effect) (at time.Time, _ error) {
	oldest := failing[0].ID
	for i := range failing {
		oldest = min(oldest, failing[i].ID)
	}
	q := trigger.EffectQuery{TenantID: failing[0].TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateDone}, Newest: true, Limit: pageRows}
	for rows, err := range rowscan.Pages(ctx, store, q.Select(trigger.ViewStatus), &rowscan.Limit{Pages: endedPages}) {
		if err != nil {
			return at, err
		}
		for i := range rows {
			row := &rows[i]
			written := row.Outcome == trigger.OutcomeWritten || row.Outcome == trigger.OutcomePartlyWritten
			if written && row.Job() == trigger.JobWriteBack && row.HookID == failing[0].HookID {
				at = duration.Later(at, row.DoneAt)
			}
		}
		if !at.IsZero() || len(rows) < pageRows || rows[pageRows-1].ID < oldest {
			break
		}
	}
	return at, nil
}
