package main

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestATenthOfTheChangesFire(t *testing.T) {
	s := &site{stage: &stage{system: &system{}}, knowsState: true}
	for n := range 300 {
		s.keyed = append(s.keyed, newKeyedCard(n, "card"))
	}
	columns := map[string]string{}
	finished := 0
	for _, change := range s.compose(slices.Repeat([]time.Time{time.Now()}, 3005)) {
		if change.Move == columns[change.Tenant] || change.State.Column != change.Move {
			t.Fatalf("%+v moves nothing, or has a wrong state", change)
		}
		columns[change.Tenant] = change.Move
		if change.Move == doneColumn {
			finished++
		}
	}
	if finished != 300 || len(s.owed) != 300 {
		t.Errorf("%d changes fire, and %d results are owed, want 300", finished, len(s.owed))
	}
}

func TestAMissingResultIsALowerBound(t *testing.T) {
	app := newApplication()
	launch := `{"comment": {"text": "` + resultPrefix + `u1"}}`
	app.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader(launch)))
	delays := app.delays(t.Context(), []owedResult{{actor: "u1"}, {actor: "u2"}}, time.Time{})
	if delays[0].AtLeast || !delays[1].AtLeast {
		t.Errorf("got %v, want only the second result missing", delays)
	}
}

func TestHighestPassingFindsTheCapacity(t *testing.T) {
	for _, capacity := range []float64{60, 199, 200, 1234} {
		got, err := highestPassing(200, 1.75, func(rate float64) (bool, error) { return rate <= capacity, nil })
		if err != nil || got > capacity || got*rateStep*1.02 < capacity {
			t.Errorf("got %v and %v for the capacity %v", got, err, capacity)
		}
	}
}

func TestRatiosCompareMedians(t *testing.T) {
	results := table{Systems: []string{"a", "b", "absent"}}
	for _, turn := range [][2]int{{9, 4}, {1, 100}, {2, 8}} {
		results.add(0, "scene", []reading{{"cost", exactly(turn[0])}})
		results.add(1, "scene", []reading{{"cost", exactly(turn[1])}})
	}
	var out strings.Builder
	if err := results.printScene(&out, "scene", []ratio{{"cost", "a", "b"}, {"cost", "a", "absent"}, {"cost", "a", "unknown"}}); err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(out.String(), " 0.25  a to b: cost\n") {
		t.Errorf("got %s", out.String())
	}
}
