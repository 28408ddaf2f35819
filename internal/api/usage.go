package api

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardUsageRows is how many of a card's rows are summed beyond those of its CardDetail.
const cardUsageRows = 1000

// cardUsage sums the usage of those of a card's launches that the caller may see. newest are the rows of
// its CardDetail.
func (a *API) cardUsage(ctx context.Context, newest []trigger.Effect) (sum *trigger.UsageSum, err error) {
	var older []trigger.Effect
	if len(newest) == cardEffects {
		last := &newest[cardEffects-1]
		q := trigger.EffectQuery{TenantID: last.TenantID, CardIDs: []string{last.CardID}, Newest: true, AfterID: last.ID, Limit: cardUsageRows}
		if older, err = a.Store.EffectList(ctx, q.Select(trigger.ViewStatus)); err != nil {
			return nil, err
		}
	}
	for _, rows := range [][]trigger.Effect{newest, older} {
		for i := range rows {
			if checkBot(ctx, rows[i].BotID) == nil {
				sum = sum.With(rows[i].LatestRun().Usage)
			}
		}
	}
	if sum != nil {
		sum.AtLeast = len(older) == cardUsageRows
	}
	return sum, nil
}
