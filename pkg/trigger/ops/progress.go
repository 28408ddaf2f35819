package ops

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// progressRows is how many rows ReadProgress reads for one list, and progressPages in how many parts.
	progressRows  = 50_000
	progressPages = 10
	// frontRows is how many of a lane's next rows show where its jobs are.
	frontRows = 100
	// paceSample is how many of a trigger's latest rows show its pace, and paceSampleMin how many are enough.
	paceSample    = 40
	paceSampleMin = 10
	// releaseTime is how long it may take to release the timers that fall due together.
	releaseTime = time.Minute
)

// Progress says how far bulk work is. It is no problem (W31, people go first).
type Progress struct {
	Tenant       string `json:"tenant"`
	Subscription string `json:"subscription,omitempty"`
	Title        string `json:"title,omitempty" doc:"the trigger's title, if it has one"`
	Hook         string `json:"hook,omitempty" doc:"set instead of subscription if only writes to this connection's tracker are left"`
	Done         int    `json:"done" doc:"how many cards got their action or launch; 0 with hook"`
	Total        int    `json:"total" doc:"how many cards there are; 0 if there is no bulk work, or a sweep has selected no card yet"`
	SecondsLeft  int    `json:"seconds_left,omitempty" doc:"an estimate; absent if there is none yet, or during a pause"`

	Board        string `json:"board,omitempty" doc:"the trigger's board, if it names one"`
	Skipped      int    `json:"skipped,omitempty" doc:"how many of the cards were canceled, or no longer matched"`
	Failed       int    `json:"failed,omitempty" doc:"for how many of the cards the action or launch has failed, or is unconfirmed"`
	Stopped      bool   `json:"stopped,omitempty" doc:"the trigger is paused, disabled or deleted"`
	ByMember     bool   `json:"by_member,omitempty" doc:"the trigger is the members'"`
	DoneAtLeast  bool   `json:"done_at_least,omitempty" doc:"more cards may be done than were counted"`
	TotalAtLeast bool   `json:"total_at_least,omitempty" doc:"there may be more cards than were counted"`
}

// String returns a text such as "340 of 2,000 cards, about 9 hours left".
func (p *Progress) String() string {
	if p.Hook != "" {
		return Count{p.Total, p.TotalAtLeast}.of("change") + " left to write"
	}
	if p.Total == 0 && p.TotalAtLeast {
		return "selecting its cards"
	}
	text := Count{p.Done, p.DoneAtLeast}.grouped() + " of " + Count{p.Total, p.TotalAtLeast}.of("card")
	if p.Skipped > 0 {
		text += ", " + wording.Grouped(p.Skipped) + " skipped"
	}
	if p.Failed > 0 {
		text += ", " + wording.Grouped(p.Failed) + " failed"
	}
	if p.Stopped {
		text += ", stopped"
	}
	if p.SecondsLeft > 0 {
		text += ", " + wording.Roughly(time.Duration(p.SecondsLeft)*time.Second) + " left"
	}
	return text
}

// bulkJob is a trigger's unfinished bulk work.
type bulkJob struct {
	Progress
	// sub has only the ids of a deleted trigger.
	sub *trigger.Subscription
	// origins has the tracker.BoardEvent.Bulk of its live rows.
	origins map[string]bool
	// dueSince is when the earliest of its live rows without such an origin fell due, or nil. Those are timers and
	// their reactions.
	dueSince *time.Time
	// lane is that of the oldest of those, and firstID its id.
	lane, firstID string
	left          Count
	doneAt        []time.Time
	work          pace.Work
}

// addOrigin extends the job to the rows that belong with a live one.
func (j *bulkJob) addOrigin(row *trigger.Effect) {
	switch due := cmp.Or(row.DueAt, row.CreatedAt); {
	case bulkwork.Is(row.Event.Bulk):
		j.origins[row.Event.Bulk] = true
	case j.dueSince == nil || due.Before(*j.dueSince):
		j.dueSince = &due
	}
}

// includes reports whether a row of the job's trigger is part of the job.
func (j *bulkJob) includes(row *trigger.Effect) bool {
	if bulkwork.Is(row.Event.Bulk) {
		return j.origins[row.Event.Bulk]
	}
	if !row.Bulk || j.dueSince == nil {
		return false
	}
	return row.DoneAt.IsZero() || row.DoneAt.After(j.dueSince.Add(-releaseTime))
}

// ReadProgress returns the progress of a tenant's bulk work, by name.
func ReadProgress(ctx context.Context, store trigger.Store, tenantID string) ([]Progress, error) {
	return readProgress(ctx, store, tenantID, progressRows)
}

// ReadBriefProgress is ReadProgress at a cost that does not grow with the cards. For each trigger, it counts up to
// 1,000 cards that are done, and as many that are left.
func ReadBriefProgress(ctx context.Context, store trigger.Store, tenantID string) ([]Progress, error) {
	return readProgress(ctx, store, tenantID, activityRows)
}

func readProgress(ctx context.Context, store trigger.Store, tenantID string, limit int) (out []Progress, _ error) {
	found, err := findBulkWork(ctx, store, tenantID, limit)
	if err != nil || len(found.jobs)+len(found.writes) == 0 {
		return nil, err
	}
	pauses, err := readShownPauses(ctx, store.Pauses(), store.Now())
	if err != nil {
		return nil, err
	}
	for _, job := range found.jobs {
		if err := errors.Join(job.count(ctx, store, limit), job.readWork(ctx, store, tenantID)); err != nil {
			return nil, err
		}
	}
	busy := make(map[string]bool) // by hook
	for _, id := range slices.Sorted(maps.Keys(found.jobs)) {
		job := found.jobs[id]
		hookID := bulkwork.ParseLane(job.lane).HookID
		busy[hookID] = true
		job.ByMember = job.sub.ByMember
		job.Total = job.Done + job.Skipped + job.Failed + job.left.N
		job.TotalAtLeast = job.DoneAtLeast || job.left.AtLeast
		if !job.Stopped && !job.left.AtLeast && !trigger.CoveredBy(pauses)(tenantID, job.lane) {
			job.SecondsLeft = int(max(job.pacedTime(found.jobs, found.writes[hookID]), job.observedTime()).Seconds())
		}
		out = append(out, job.Progress)
	}
	for _, id := range slices.Sorted(maps.Keys(found.writes)) {
		if !busy[id] {
			out = append(out, Progress{Tenant: tenantID, Hook: tracker.NameOf(id), Total: found.writes[id], TotalAtLeast: found.partial})
		}
	}
	return out, nil
}

// count counts the trigger's rows of the same origins: up to limit from its oldest live row on, and as many before.
func (j *bulkJob) count(ctx context.Context, store trigger.Store, limit int) error {
	if j.firstID == "" {
		return nil
	}
	q := trigger.EffectQuery{
		TenantID: j.Tenant, EffectFilter: trigger.EffectFilter{SubscriptionID: j.sub.ID},
		AfterID: trigger.EffectEventID(j.firstID), Limit: limit / progressPages,
	}.Select(trigger.ViewStatus)
	more, err := j.scan(ctx, store, q)
	if err != nil {
		return err
	}
	j.left.AtLeast = j.left.AtLeast || more
	q.Newest = true
	j.DoneAtLeast, err = j.scan(ctx, store, q)
	return err
}

// scan counts the rows in one direction, and reports whether there may be more. Backwards, it ends at a page without any.
func (j *bulkJob) scan(ctx context.Context, store trigger.Store, q trigger.EffectQuery) (more bool, _ error) {
	limit := &rowscan.Limit{Pages: progressPages}
	for page, err := range rowscan.Pages(ctx, store, q, limit) {
		beforeJob := q.Newest
		for i := range page {
			if row := &page[i]; j.includes(row) && row.Job() != trigger.JobThen {
				beforeJob = false
				j.add(row)
			}
		}
		if err != nil || beforeJob {
			return false, err
		}
	}
	return limit.Reached, nil
}

// add counts one of the job's rows.
func (j *bulkJob) add(row *trigger.Effect) {
	switch {
	case row.InProgress(), row.State == trigger.StateHeld && j.Stopped:
		j.left.N++
	case row.State.Parked():
		j.Failed++
	case j.sub.Timed() && endedUnclaimed(row):
	case endedUnsent(row):
		j.Skipped++
	case row.State.Over():
		j.Done++
		j.doneAt = append(j.doneAt, row.DoneAt)
	}
}

// readWork reads what paces the job.
func (j *bulkJob) readWork(ctx context.Context, store trigger.Store, tenantID string) (err error) {
	j.work = pace.Work{Action: j.sub.Do, Pulls: j.sub.On.Cards.NamesPulls(), Begun: true}
	if hookID := bulkwork.ParseLane(j.lane).HookID; hookID != "" {
		j.work.Hook, err = store.Hooks().Get(ctx, tenantID, hookID)
	} else if botID, ok := trigger.BotOf(j.lane); ok {
		j.work.Bot, err = store.Bots().Get(ctx, tenantID, botID)
	}
	return ignoreNotFound(err)
}

// pacedTime returns how long the pacer needs for the job and for some pending writes. The jobs of one connection
// advance equally fast.
func (j *bulkJob) pacedTime(all map[string]*bulkJob, writes int) (sum time.Duration) {
	for _, other := range all {
		work := other.work
		switch {
		case other == j:
			work.Cards = j.left.N + writes
		case work.Hook != nil && j.work.Hook != nil && work.Hook.ID == j.work.Hook.ID:
			work.Cards = min(j.left.N, other.left.N)
		}
		sum += pace.Estimate(work)
	}
	return sum
}

// observedTime returns how long the rest takes at the pace of the latest rows; 0 if too few are done. It leaves out
// their longest gap, which may have been a pause.
func (j *bulkJob) observedTime() time.Duration {
	slices.SortFunc(j.doneAt, time.Time.Compare)
	latest := j.doneAt[max(0, len(j.doneAt)-paceSample):]
	if len(latest) < paceSampleMin {
		return 0
	}
	var sum, longest time.Duration
	for i, at := range latest[1:] {
		sum += at.Sub(latest[i])
		longest = max(longest, at.Sub(latest[i]))
	}
	return (sum - longest) / time.Duration(len(latest)-2) * time.Duration(j.left.N)
}
