package ops

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/text/shellword"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// strandedWork returns a trouble for each worktree of a finished card that a running instance reports as stranded.
func strandedWork(ctx context.Context, store trigger.Store, tenantID string) (out []Trouble, err error) {
	instances, err := store.Instances().List(ctx, tenantID)
	if err != nil {
		return nil, fmt.Errorf("list the instances of %s: %w", tenantID, err)
	}
	instances = slices.DeleteFunc(instances, func(i trigger.Instance) bool { return i.Away(store.Now()) })
	var ids []string
	for _, instance := range instances {
		for _, s := range instance.Stranded {
			ids = append(ids, s.CardID)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(store), tenantID, ids)
	if err != nil {
		return nil, fmt.Errorf("read the cards of stranded work: %w", err)
	}
	boards, err := store.Boards().List(ctx, tenantID)
	if err != nil {
		return nil, fmt.Errorf("read the boards of stranded work: %w", err)
	}
	for _, instance := range instances {
		for _, s := range instance.Stranded {
			name := s.CardID // if it was deleted
			if i := slices.IndexFunc(cards, func(c *tracker.Card) bool { return c.ID == s.CardID }); i >= 0 {
				if !board.Finished(boards, cards[i].Snapshot()) {
					continue // it was reopened
				}
				name = cards[i].Name()
			}
			out = append(out, Trouble{
				Kind: TroubleStranded, Severity: SeverityInfo, Tenant: tenantID, Bot: tracker.NameOf(instance.BotID), Count: 1,
				Card: name, Cause: s.Reason, Instance: instance.Name, Dir: s.Dir,
				Next: "On that machine, commit and push what you need. Then run `git worktree remove --force " + shellword.Quote(s.Dir) + "` in the clone.",
			})
		}
	}
	return out, nil
}
