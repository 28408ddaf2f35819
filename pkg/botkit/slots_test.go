package botkit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestACommandsDeferralPausesAnUnattendedPullerBriefly(t *testing.T) {
	t.Parallel()
	s := newSlots(&Puller{Unattended: true})
	tomorrow := DeferredError{Until: time.Now().Add(24 * time.Hour)}
	s.extend(tomorrow)
	_, left := s.paused()
	require.Positive(t, left)
	require.LessOrEqual(t, left, probePauseMax)

	require.Error(t, s.record(&tomorrow))
	_, left = s.paused()
	require.Greater(t, left, probePauseMax, "the runner's own deferral has its whole time")
}
