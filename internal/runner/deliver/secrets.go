package deliver

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/internal/text/secrets"
)

// knownSecrets returns the secrets that the Deliverer adds to those of each run.
func (d *Deliverer) knownSecrets() secrets.Names {
	names := d.setupSecrets.Names()
	names[d.Token] = "the runner's token"
	if d.forge != nil {
		names[d.forge.Token().Value()] = "the forge's token"
	}
	return names
}

// mask returns a text without the run's secrets.
func (r *Round) mask(text string) string { return r.job.Log.Secrets.Mask(redact.Controls(text)) }

// newLeaks describes the secrets that were found, except those that a file of the base has too. places says where
// each value is.
func (r *Round) newLeaks(ctx context.Context, places map[string][]string, names secrets.Names) (leaks []string, err error) {
	if len(places) == 0 {
		return nil, nil
	}
	leaked := make(secrets.Names)
	for value := range places {
		leaked[value] = names[value]
	}
	finder := secrets.NewFinder(leaked)
	err = r.tree.Objects(ctx, r.BaseCommit+"^{tree}", nil, func(o git.Object) error {
		if o.Type != "blob" || len(leaked) == 0 {
			return nil
		}
		public, err := finder.Find(o.Content)
		for _, value := range public {
			delete(leaked, value)
		}
		return err
	})
	for value, name := range leaked {
		for _, place := range places[value] {
			leaks = append(leaks, fmt.Sprintf("%s (%s)", place, name))
		}
	}
	return leaks, err
}
