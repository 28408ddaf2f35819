package maintenance

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// runRetentionDefault is how long a record of work is kept (W27, the record of work).
const runRetentionDefault = 90 * 24 * time.Hour

// runRetention returns Runs. Without that, a retention of rows other than the default applies to runs too.
func (j *Janitor) runRetention() time.Duration {
	if j.Rows == RowRetentionDefault {
		return cmp.Or(j.Runs, runRetentionDefault)
	}
	return cmp.Or(j.Runs, j.Rows, runRetentionDefault)
}

// withoutRecords returns the ids of old rows without those that stay as a record of work.
func (j *Janitor) withoutRecords(ctx context.Context, tenantID string, ids []string) ([]string, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	rows, err := j.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids}.Select(trigger.ViewRecord))
	if err != nil {
		return nil, err
	}
	before := j.Clock.Now().Add(-j.runRetention())
	stays := make(map[string]bool)
	expired := make(map[string][]string) // by card
	var cardIDs []string
	for i := range rows {
		switch row := &rows[i]; {
		case !row.Run.IsRecord():
		case !row.UpdatedAt.Before(before):
			stays[row.ID] = true
		case row.CardID != "":
			cardIDs = append(cardIDs, row.CardID)
			expired[row.CardID] = append(expired[row.CardID], row.ID)
		}
	}
	for _, cardID := range j.inReview(ctx, tenantID, cardIDs) {
		for _, id := range expired[cardID] {
			stays[id] = true
		}
	}
	return slices.DeleteFunc(ids, func(id string) bool { return stays[id] }), nil
}

// inReview returns those of the cards that may have an open pull request. If they can't be read, that is all of
// them: a damaged card must not end the cleanup of its tenant.
func (j *Janitor) inReview(ctx context.Context, tenantID string, cardIDs []string) (open []string) {
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(j.Cards), tenantID, cardIDs)
	if err != nil {
		j.Logger.Warn().Err(err).Str("tenant", tenantID).Msg("janitor: a round failed; will retry")
		return cardIDs
	}
	for _, card := range cards {
		if card.OpenPulls() > 0 {
			open = append(open, card.ID)
		}
	}
	return open
}

// bookmark lets the janitor skip a tenant's rows up to an id, until a time.
type bookmark struct {
	afterID string
	until   time.Time
}

// skipKept records that the old rows up to an id stay. Otherwise each round would read months of runs.
func (j *Janitor) skipKept(tenantID, lastID string) {
	if j.bookmarks == nil {
		j.bookmarks = make(map[string]bookmark)
	}
	until := j.Clock.Now().Add(min(cmp.Or(j.Rows, RowRetentionDefault), restMax))
	j.bookmarks[tenantID] = bookmark{lastID, cmp.Or(j.bookmarks[tenantID].until, until)}
}
