package manycards

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
)

func TestForecast_SaysHowLongASweepTakes(t *testing.T) {
	virtual(t, func(t *testing.T) {
		const issues = 60
		w := newWorld(t, boardmem.New(), gitHub(t, issues))
		w.apply(sweepRule)
		forecast := w.call(http.MethodGet, "subscriptions/stale/cards", nil)
		_, estimate, _ := strings.Cut(forecast, "comments on 60; ")
		var minutes float64
		_, err := fmt.Sscanf(estimate, "about %f minutes", &minutes)
		require.NoError(t, err, forecast)

		w.sweep()
		began := time.Now()
		for w.writes() < 2*issues && time.Since(began) < time.Hour {
			time.Sleep(10 * time.Second)
		}
		took := time.Since(began).Minutes()
		t.Logf("the sweep took %.1f minutes, and the forecast was %.0f", took, minutes)
		require.Less(t, max(took/minutes, minutes/took), 1.5)
	})
}
