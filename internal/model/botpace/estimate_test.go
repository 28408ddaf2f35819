package botpace

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestResumeChoosesThePaceAfterARejection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before estimate
		want   float64
	}{
		"the first pace is just below what was served": {estimate{Served: 50}, 48.5},
		"nothing was served":                           {estimate{}, perSecondMin},
		"an unproven pace is lowered":                  {estimate{Pace: 40, Served: 60}, 36},
		"an unproven pace falls to what was served":    {estimate{Pace: 40, Served: 10}, 9.7},
		"a failed trial returns to the proven pace":    {estimate{Pace: 60, Proven: 45, Served: 3}, 45},
		"a proven pace that fails is lowered a little": {estimate{Pace: 100, Proven: 100}, 97},
	} {
		e := c.before
		e.resume()
		assert.InDelta(t, c.want, e.Pace, 0.001, name)
		assert.InDelta(t, c.before.Pace, e.Rejected, 0.001, name)
		assert.Zero(t, e.Served, name)
	}
}

// search plays a bot that accepts a number of requests in each second. It returns how many requests the bot has served,
// and how many it has rejected. A rejection costs one further second.
func search(e *estimate, limit float64, seconds int) (served float64, rejections int) {
	for second := 0; second < seconds; second++ {
		now := min(e.Pace, limit)
		served += now
		e.Served += int(now + 0.5)
		if e.Pace <= limit {
			e.speedUp(0)
			continue
		}
		rejections++
		second++
		e.resume()
	}
	return served, rejections
}

func TestTheSearchStaysJustBelowTheLimit(t *testing.T) {
	t.Parallel()
	const seconds = 600
	for _, limit := range []float64{2, 5, 50, 1000} {
		for _, firstServed := range []float64{0, limit, 5 * limit} {
			t.Run(fmt.Sprintf("a limit of %v after %v", limit, firstServed), func(t *testing.T) {
				t.Parallel()
				e := estimate{Served: int(firstServed)}
				e.resume()
				served, rejections := search(&e, limit, seconds)
				assert.Greater(t, served/seconds/limit, 0.8)
				assert.Less(t, rejections, seconds/10)
			})
		}
	}
}

func TestTheSearchFollowsAChangedLimit(t *testing.T) {
	t.Parallel()
	e := estimate{Served: 50}
	e.resume()
	search(&e, 50, 60)
	for _, limit := range []float64{500, 10} {
		search(&e, limit, 60)
		served, _ := search(&e, limit, 60)
		require.Greater(t, served/60/limit, 0.8, limit)
	}
}
