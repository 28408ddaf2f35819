package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAttentionExpandsCausesWithFewCards(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	for seq, cause := range "aaaaaabbccc" {
		s.effect(t, int64(seq+1), trigger.StateFailed, func(e *trigger.Effect) { e.Errors[0].Host = string(cause) + ".example" })
	}
	page := s.as(t, trigger.RoleViewer).get(t, "/w/acme/attention").Body
	require.Contains(t, page, "<details open><summary>2 launches")
	require.Contains(t, page, "<details open><summary>3 launches")
}
