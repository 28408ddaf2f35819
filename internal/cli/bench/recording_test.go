package bench_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/bench"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// BenchmarkRecording drains a backlog on MongoDB with and without `record`, in alternating order. All responses differ.
func BenchmarkRecording(b *testing.B) {
	for _, size := range []int{100, 2000} {
		b.Run(fmt.Sprint(size, " bytes"), func(b *testing.B) {
			var ratios []float64
			for b.Loop() {
				rates := map[bool]float64{}
				for _, record := range []bool{len(ratios)%2 == 0, len(ratios)%2 == 1} {
					report, err := bench.Run(b.Context(), bench.Params{
						MongoURI: testdb.URI(b), Database: testdb.Name(b), Timeout: wait.Deadline, HTTP: true,
						Events: 5000, Tenants: 10, Bots: 1, Subscriptions: 1, MatchRatio: 1, Replicas: 1, Slots: 64, Slices: 1,
						Record: &record, Response: func() string { return distinctResponse(size) },
					})
					require.NoError(b, err)
					rates[record] = report.LogToSettledPS
					b.ReportMetric(report.LogToSettledPS, fmt.Sprintf("launches/s(record:%t)", record))
					b.ReportMetric(float64(report.Compared.Commands), fmt.Sprintf("commands(record:%t)", record))
				}
				ratios = append(ratios, rates[true]/rates[false])
			}
			slices.Sort(ratios)
			b.Logf("ratios: %.2f", ratios)
			b.ReportMetric(ratios[len(ratios)/2], "median-ratio")
		})
	}
}

func distinctResponse(size int) string {
	items := make([]string, size/100)
	for i := range items {
		items[i] = `{"id":"` + uuid.NewString() + `","status":"queued","created_at":"2027-01-02T10:00:00Z"}`
	}
	return `{"items":[` + strings.Join(items, ",") + `]}`
}
