package naming

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/store/declared"
)

// Source is a tracker.NameSource that also names triggers, for the templates of an application's cards.
type Source struct {
	*declared.Names
	stored *Stored
}

// WithTriggers adds the triggers of a tenant to its other names.
func WithTriggers(ctx context.Context, names *declared.Names, tables Tables, tenantID string) *Source {
	return &Source{names, InStore(ctx, tables, tenantID)}
}

// ForMembers returns what members call triggers and bots.
func (s *Source) ForMembers() Names { return New(s.stored, s.Names, true) }

// TriggerName returns what members call a trigger. Package match looks for this method.
func (s *Source) TriggerName(id string) string { return s.ForMembers().Trigger(id) }

// Err returns the errors of the reads.
func (s *Source) Err() error { return errors.Join(s.Names.Err(), s.stored.Err()) }
