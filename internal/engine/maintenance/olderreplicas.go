package maintenance

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slowBeat is a long interval of heartbeats, so that a replica still counts as running during a failover.
const slowBeat = 10 * time.Second

var releaseVersion = lazyregexp.MustCompile(`^v?0\.(\d+)\.\d+$`)

// CheckReleases returns an error if a running replica is older than the previous release. Such a replica would
// misread the triggers and events that this one writes.
func CheckReleases(ctx context.Context, store trigger.Store) error {
	if store.InternalPorts() == nil {
		return nil // no other replica runs while this process has the file
	}
	replicas, err := store.Replicas().List(ctx, "")
	if err != nil {
		return fmt.Errorf("list the replicas: %w", err)
	}
	const previous = trigger.ReleaseCurrent - 1
	for i := range replicas {
		r := &replicas[i]
		if release, known := releaseOf(r); known && release < previous && r.Alive(store.Now(), slowBeat) {
			return fmt.Errorf("the replica %s runs release 0.%d, and this version works only beside 0.%d: upgrade all replicas to 0.%d first, or stop them. "+
				"One that was killed counts as running for 30 seconds", r.Name, release, previous, previous)
		}
	}
	return nil
}

// releaseOf returns a replica's minor version. Up to 0.12.0, it is known only for the build of a release.
func releaseOf(r *trigger.Replica) (release int, known bool) {
	if r.Release != 0 {
		return r.Release, true
	}
	match := releaseVersion.FindStringSubmatch(r.Version)
	if match == nil {
		return 0, false
	}
	release, err := strconv.Atoi(match[1])
	return release, err == nil
}
