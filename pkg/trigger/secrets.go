package trigger

import (
	"context"
	"errors"
	"slices"
	"time"
)

// SealedSecrets has the secrets that are stored for one bot or hook.
type SealedSecrets struct {
	// What names the resource for people, such as "bot coder".
	What, ID  string
	UpdatedAt time.Time
	// Owner is the owner for Sealer.Open.
	Owner  string
	Values []Sealed

	fields []*Sealed // where the values are in the resource
	save   func(ctx context.Context) error
}

// Replace stores one value in place of each of Values, which must seal the same secret. It returns
// tracker.ErrConflict if the resource has changed since it was listed.
func (s *SealedSecrets) Replace(ctx context.Context, values []Sealed) error {
	for i, field := range s.fields {
		*field = values[i]
	}
	return s.save(ctx)
}

// ListSealedSecrets returns all secrets of a tenant. With an error it returns those that could be read.
func ListSealedSecrets(ctx context.Context, tables Tables, tenantID string) (list []SealedSecrets, err error) {
	add := func(s SealedSecrets, fields ...*Sealed) {
		s.fields = slices.DeleteFunc(fields, func(field *Sealed) bool { return *field == "" })
		for _, field := range s.fields {
			s.Values = append(s.Values, *field)
		}
		list = append(list, s)
	}
	bots, botsErr := tables.Bots().List(ctx, tenantID)
	for _, b := range bots {
		b.Revision++
		save := func(ctx context.Context) error { return tables.Bots().Save(ctx, &b) }
		add(SealedSecrets{What: "bot " + b.Name(), ID: b.ID, UpdatedAt: b.UpdatedAt, Owner: BotOwner(tenantID, b.ID), save: save}, &b.Secret, &b.NextSecret)
	}
	hooks, hooksErr := tables.Hooks().List(ctx, tenantID)
	for _, h := range hooks {
		h.Revision++
		save := func(ctx context.Context) error { return tables.Hooks().Save(ctx, &h) }
		add(SealedSecrets{What: "connection " + h.Name(), ID: h.ID, UpdatedAt: h.UpdatedAt, Owner: h.Owner(), save: save}, &h.Secret, &h.NextSecret, h.TokenField())
	}
	return list, errors.Join(botsErr, hooksErr)
}
