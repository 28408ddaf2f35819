package lookup

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/feedback"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var _ inbound.ReviewTracker = Reader{}

// TrackReviews implements inbound.ReviewTracker.
func (r Reader) TrackReviews(ctx context.Context, f inbound.Feed, repo string, number int64) error {
	client, err := r.client(ctx, &tracker.External{Repo: repo})
	if err != nil {
		return err
	}
	reader := feedback.Reader{Cards: f.Cards, Hook: f.Hook, Follow: f.Follow, Trust: f.Trust, OnlyOpen: true}
	read, err := reader.Read(ctx, client, repo, number, time.Time{})
	if err != nil || read.HasReviews {
		return err
	}
	return read.Unread
}
