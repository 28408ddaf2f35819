package inbound

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// InterruptedFiles has the readings of changed files that have failed halfway. A long list can take more time than a
// poll or an attempt has, so the next one continues it.
type InterruptedFiles = cache.Map[filesKey, provider.FilePages]

type filesKey struct{ cardID, head, base string }

// interruptedMax is how many of those readings a replica remembers.
const interruptedMax = 50

// readFiles gives the change the files that a card lacks, if a trigger reads them.
func (o *ownPull) readFiles(ctx context.Context, card *tracker.Card) {
	tried := o.change.Files != nil || o.unread != nil
	if tried || !o.change.AwaitsFiles || !o.change.LacksFiles(card) {
		return
	}
	o.requestFiles(ctx, card)
}

// addOldFiles gives a card the files of the head that it has, without reading its pull request and the reviews.
func (o *ownPull) addOldFiles(ctx context.Context, card *tracker.Card) error {
	head, base := card.OwnPull.Head, card.PullRequest.Base
	o.change.OwnPull = &provider.OwnPull{
		PullRequest: tracker.PullRequest{State: tracker.PullOpen, Feedback: &tracker.PullFeedback{Head: head}}, Fields: card.PullRequest,
	}
	o.requestFiles(ctx, card)
	if o.unread != nil {
		return o.unread
	}
	_, err := o.Board.Edit(ctx, card.TenantID, card.ID, func(now *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		sameDiff := now != nil && now.OwnPull.Head == head && now.PullRequest.Base == base
		if !sameDiff || now.Files != nil {
			return nil, nil, nil
		}
		now.Files = o.change.Files
		return now, nil, nil
	})
	return err
}

func (o *ownPull) requestFiles(ctx context.Context, card *tracker.Card) {
	o.request(ctx, func(ctx context.Context) error {
		files, err := o.continueFiles(ctx, card.ID)
		if err != nil {
			return fmt.Errorf("read the changed files: %w", err)
		}
		o.change.Files = withinLimits(files)
		return nil
	})
}

func (o *ownPull) continueFiles(ctx context.Context, cardID string) (*tracker.PullFiles, error) {
	x, pull := &o.report.Issue.External, o.change.OwnPull
	if o.Interrupted == nil {
		return o.reader.PullFiles(ctx, x, pull)
	}
	key := filesKey{cardID, pull.Feedback.Head, pull.Fields.Base}
	pull.Pages, _ = o.Interrupted.Get(key)
	files, err := o.reader.PullFiles(ctx, x, pull)
	if err != nil && pull.Pages.Count > 0 {
		pull.Pages.Paths = slices.Clip(pull.Pages.Paths) // concurrent readings append to copies
		o.Interrupted.Put(key, pull.Pages, interruptedMax)
	} else {
		o.Interrupted.Delete(key)
	}
	return files, err
}

// withinLimits returns the files as a card can store them.
func withinLimits(files *tracker.PullFiles) *tracker.PullFiles {
	out, size := &tracker.PullFiles{}, 0
	for _, path := range files.Paths {
		out.Paths = append(out.Paths, strings.ToValidUTF8(path, "\ufffd"))
		size += len(path)
	}
	if files.TooMany || len(out.Paths) > tracker.PullFilesMax || size > tracker.PullFilesMaxBytes {
		return &tracker.PullFiles{TooMany: true}
	}
	return out
}
