package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestReaper_TwoAtOnce: while one reaper works another does nothing, so that none is
// still removing once the id is used again.
func TestReaper_TwoAtOnce(t *testing.T) {
	b := enginetest.Embedded(t)
	b.CreateFullTenant(t, enginetest.Tenant)
	b.MarkDeleted(t, enginetest.Tenant)
	second := 0
	other := b.Reaper(func(op string) error {
		if op != "Save tenant" {
			second++
		}
		return nil
	})
	first := b.Reaper(func(op string) error {
		if op == "purge" || op == "Delete tenant" {
			require.NoError(t, other.Reap(t.Context()))
		}
		return nil
	})
	b.Reap(t, first, enginetest.Tenant)
	require.Zero(t, second, "the second one did nothing")
	b.CreateFullTenant(t, enginetest.Tenant)
	require.NoError(t, other.Reap(t.Context()))
	require.Equal(t, enginetest.TenantDocs, b.PurgeTenant(t, enginetest.Tenant), "what is new stays")
}

// TestReaper_WhatComesBackIsRemoved: what a stale writer puts back is found, and removed.
func TestReaper_WhatComesBackIsRemoved(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.CreateFullTenant(t, enginetest.Tenant)
	b.MarkDeleted(t, enginetest.Tenant)
	late := 0
	r := b.Reaper(func(op string) error {
		if op != "purged" || late == 3 {
			return nil
		}
		late++
		// A row and a lane's mark after theirs were removed, in several passes.
		row := enginetest.Effect(late, trigger.LaneBot("bot1"), b.Real.Now())
		_, err := b.Real.EffectMaterialize(ctx, enginetest.Tenant, []trigger.Effect{row})
		require.NoError(t, err)
		require.NoError(t, b.Real.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: enginetest.Tenant, Lane: row.Lane, Due: b.Real.Now()}}))
		return nil
	})
	b.Reap(t, r, enginetest.Tenant)
	require.Equal(t, 3, late)
	require.Zero(t, b.PurgeTenant(t, enginetest.Tenant))
}

// TestReaper_QuietCountsAnew: what one reaper saw before another one took over, whose pass
// may have found something, does not count.
func TestReaper_QuietCountsAnew(t *testing.T) {
	enginetest.EmbeddedVirtual(t, func(t *testing.T, b *enginetest.Bundle) {
		ctx := t.Context()
		b.CreateFullTenant(t, enginetest.Tenant)
		b.MarkDeleted(t, enginetest.Tenant)
		first, second := b.Reaper(enginetest.NoStep), b.Reaper(enginetest.NoStep)
		first.Quiet = 50 * time.Millisecond
		time.Sleep(2 * time.Millisecond)
		require.NoError(t, first.Reap(ctx)) // finds all
		require.NoError(t, first.Reap(ctx)) // finds nothing: quiet from now on
		time.Sleep(first.Quiet + 5*time.Millisecond)

		row := enginetest.Effect(1, trigger.LaneBot("bot1"), b.Real.Now())
		_, err := b.Real.EffectMaterialize(ctx, enginetest.Tenant, []trigger.Effect{row})
		require.NoError(t, err)
		b.ExpireReaperLease(t, enginetest.Tenant)
		require.NoError(t, second.Reap(ctx)) // finds the row
		b.ExpireReaperLease(t, enginetest.Tenant)
		require.NoError(t, first.Reap(ctx))
		_, err = b.Real.Tenants().Get(ctx, "", enginetest.Tenant)
		require.NoError(t, err, "something came back just now")
	})
}
