package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// bulkLister lists the rows of a bulk decision.
type bulkLister struct {
	dl          *DeadLetters
	bulk        *trigger.Bulk
	items       []trigger.BulkItem
	names       fleetNames
	corrections *corrections
	// deadline ends the evaluation of conditions and errors.
	deadline time.Time
}

func (dl *DeadLetters) bulkList(ctx context.Context, p *BulkParams) (_ *trigger.Bulk, _ *trigger.BulkRows, err error) {
	if err := p.check(); err != nil {
		return nil, nil, err
	}
	if err := dl.resolveKeys(ctx, p); err != nil {
		return nil, nil, fmt.Errorf("prepare bulk decision: %w", err)
	}
	b := &trigger.Bulk{
		TenantID: p.TenantID, ID: cmp.Or(p.ID, newID()), Revision: 1, Action: p.Action, Filter: p.Filter, Only: p.Only, PerMinute: p.PerMinute,
		By: p.By, Note: p.Note, CreatedAt: dl.Clock.Now(), RowsID: newID(),
	}
	l := bulkLister{dl: dl, bulk: b, items: []trigger.BulkItem{}, corrections: newCorrections(dl.Store), deadline: time.Now().Add(bulkMatchTime)}
	if p.AllTenants {
		err = l.fleet(ctx, *p)
	} else {
		err = l.tenant(ctx, p)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("prepare bulk decision: %w", err)
	}
	b.Count = len(l.items)
	b.Digest = trigger.BulkDigest(b.Action, l.items)
	return b, &trigger.BulkRows{TenantID: b.TenantID, ID: b.RowsID, Revision: 1, Items: l.items, CreatedAt: b.CreatedAt}, nil
}

// tenant adds the rows of one tenant. It sets Bulk.More if it stops at a limit.
func (l *bulkLister) tenant(ctx context.Context, p *BulkParams) error {
	boards, err := readBoards(ctx, l.dl.Store, p.TenantID)
	if err != nil {
		return err
	}
	check := launchCheck{dl: l.dl, tenantID: p.TenantID, matching: p.Matching, boards: boards, matchers: make(map[string]*match.Matcher)}
	check.names = declared.NamesOf(ctx, l.dl.Store, p.TenantID, boards)
	budgets := newBudgetCheck(l.dl.Store, l.dl.Outbox, l.bulk.CreatedAt)
	evaluates := p.Matching || p.Only.Text != "" || len(p.Only.Causes) > 0
	after := ""
	for range bulkPagesMax + 1 {
		if err := ctx.Err(); err != nil { // the caller has left
			return err
		}
		var rows []trigger.Effect
		if rows, after, err = l.candidates(ctx, p, after); err != nil {
			return err
		}
		if rows, err = l.leaveOut(ctx, p, &check, rows); err != nil {
			return err
		}
		for i := range rows {
			if len(l.items) == trigger.BulkMax {
				l.bulk.More = true
				return nil
			}
			if err := budgets.count(ctx, l.bulk, &rows[i]); err != nil {
				return err
			}
			if err := l.add(ctx, &rows[i]); err != nil {
				return err
			}
		}
		if after == "" {
			return nil
		}
		if evaluates && time.Now().After(l.deadline) {
			break
		}
	}
	l.bulk.More = true
	return nil
}

// candidates is bulkCandidates, with the conditions on names and corrections.
func (l *bulkLister) candidates(ctx context.Context, p *BulkParams, after string) (selected []trigger.Effect, last string, _ error) {
	rows, last, err := l.dl.bulkCandidates(ctx, p, after)
	if err != nil {
		return nil, "", err
	}
	selected = rows[:0]
	for i := range rows {
		ok := l.names.accept(&rows[i])
		if ok && p.Only.Corrected {
			if ok, err = l.corrections.has(ctx, &rows[i]); err != nil {
				return nil, "", err
			}
		}
		if ok {
			selected = append(selected, rows[i])
		}
	}
	return selected, last, nil
}

// leaveOut counts the rows that the decision skips, and returns the others.
func (l *bulkLister) leaveOut(ctx context.Context, p *BulkParams, check *launchCheck, rows []trigger.Effect) (_ []trigger.Effect, err error) {
	var leftOut map[string]trigger.BulkLeftOut
	switch {
	case p.skips():
		if leftOut, err = check.leftOut(ctx, rows); err != nil {
			return nil, err
		}
	case len(p.Only.IDs) > 0:
	case p.Action == trigger.ActionReplay, p.bySharedCauses(): // their counts omit these rows
		leftOut = check.madeGood(rows)
	}
	l.bulk.LeftOut += len(leftOut)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		why, out := leftOut[row.ID]
		if out && len(l.bulk.LeftOutSample) < bulkSample {
			l.bulk.LeftOutSample = append(l.bulk.LeftOutSample, why)
		}
		return out
	}), nil
}

func (l *bulkLister) add(ctx context.Context, row *trigger.Effect) error {
	b := l.bulk
	l.items = append(l.items, trigger.BulkItem{ID: row.ID, UpdatedAt: row.UpdatedAt})
	b.Last = row.ID
	if len(b.Sample) < bulkSample {
		b.Sample = append(b.Sample, row.ID)
		b.Cards = append(b.Cards, trigger.BulkCard{Name: row.Event.Card, Title: row.Title()})
	}
	if b.Action != trigger.ActionReplay {
		return nil
	}
	corrected, err := l.corrections.has(ctx, row)
	if corrected {
		b.Corrected++
	}
	return err
}
