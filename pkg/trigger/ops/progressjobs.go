package ops

import (
	"context"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bulkWork is a tenant's unfinished bulk work, before it is counted.
type bulkWork struct {
	tenantID string
	// subs and jobs are by the trigger's id. writes counts the live bulk writes of each hook.
	subs   map[string]*trigger.Subscription
	jobs   map[string]*bulkJob
	writes map[string]int
	// partial is set if there are more live rows than were read.
	partial bool
}

// findBulkWork reads up to limit rows of each live state. A sweep passes from its trigger through the log to its rows,
// and they are read in that order, so that no sweep is missed.
func findBulkWork(ctx context.Context, store trigger.Store, tenantID string, limit int) (*bulkWork, error) {
	subs, err := store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	head, err := readHead(ctx, store, tenantID)
	if err != nil {
		return nil, err
	}
	w := &bulkWork{tenantID: tenantID, subs: make(map[string]*trigger.Subscription), jobs: make(map[string]*bulkJob), writes: make(map[string]int)}
	for i := range subs {
		s := &subs[i]
		w.subs[s.ID] = s
		unread := s.Schedule.Sweep.ID != "" && s.Schedule.LastSeq > head.Cursor
		if s.Schedule.Sweep.Active() || unread {
			w.job(s.ID).left.AtLeast = true
		}
	}
	for _, state := range []trigger.State{trigger.StatePending, trigger.StateClaimed} {
		rows, err := newestIn(ctx, store, tenantID, state, limit, trigger.ViewStatus)
		if err != nil {
			return nil, err
		}
		w.add(rows)
		w.partial = w.partial || len(rows) == limit
	}
	if w.partial {
		return w, w.addFronts(ctx, store)
	}
	return w, nil
}

// addFronts adds the next rows of each lane that can have a job, because a long job hides the older ones.
func (w *bulkWork) addFronts(ctx context.Context, store trigger.Store) error {
	hooks, err := store.Hooks().List(ctx, w.tenantID)
	if err != nil {
		return err
	}
	lanes := make(map[string]bool)
	for _, s := range w.subs {
		if s.Do == nil {
			lanes[trigger.LaneBot(s.BotID)] = true
			continue
		}
		lane := bulkwork.Lane{Kind: bulkwork.Actions, SubscriptionID: s.ID}
		lanes[lane.Name()] = true
		for i := range hooks {
			if s.On.BoardID == "" || s.On.BoardID == hooks[i].BoardID {
				lane.HookID = hooks[i].ID
				lanes[lane.Name()] = true
			}
		}
	}
	for lane := range lanes {
		q := trigger.EffectQuery{TenantID: w.tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StatePending}, LanePrefix: lane, Limit: frontRows}
		rows, err := store.EffectList(ctx, q.Select(trigger.ViewStatus))
		if err != nil {
			return err
		}
		w.add(rows)
	}
	return nil
}

// add records the bulk work among live rows.
func (w *bulkWork) add(rows []trigger.Effect) {
	for i := range rows {
		switch row := &rows[i]; {
		case !row.Bulk:
		case row.Job() == trigger.JobWriteBack:
			w.writes[row.HookID]++
		case row.Job() == trigger.JobDo || row.Job().ForBot():
			job := w.job(row.SubscriptionID)
			job.addOrigin(row)
			if job.firstID == "" || row.ID < job.firstID {
				job.firstID = row.ID
				job.lane = row.Lane
			}
		}
	}
}

// job returns a trigger's job, and creates it if it is missing.
func (w *bulkWork) job(subscriptionID string) *bulkJob {
	if job := w.jobs[subscriptionID]; job != nil {
		return job
	}
	s, exists := w.subs[subscriptionID]
	if !exists {
		s = &trigger.Subscription{TenantID: w.tenantID, ID: subscriptionID}
	}
	w.jobs[subscriptionID] = &bulkJob{sub: s, origins: make(map[string]bool), Progress: Progress{
		Tenant: w.tenantID, Subscription: s.Name(), Title: s.Title, Board: tracker.NameOf(s.On.BoardID), Stopped: !exists || s.Paused || s.Disabled,
	}}
	return w.jobs[subscriptionID]
}
