package inbound

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestADuplicateOfTheSameMillisecondIsListed(t *testing.T) {
	t.Parallel()
	at := time.Now()
	both := []trigger.HookDelivery{{At: at, ID: "d1", Status: "duplicate"}, {At: at, ID: "d1", Status: trigger.DeliveryAccepted}}
	require.Equal(t, both, newest(both, both))
}
