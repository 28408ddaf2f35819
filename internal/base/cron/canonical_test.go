package cron_test

import (
	"archive/zip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	robfig "github.com/robfig/cron/v3"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/cron"
)

func TestCanonical(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"@daily": "0 0 * * *", " @Hourly ": "0 * * * *", "@weekly": "0 0 * * 0", "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *",
		"0 9 * * 7": "0 9 * * 0", "0 9 * * 1-7": "0 9 * * 1,2,3,4,5,6,0", "0 9 * * 0-7": "0 9 * * 0,1,2,3,4,5,6",
		"0 9 * * sat-sun": "0 9 * * 6,0", "0 9 * * FRI-MON": "0 9 * * 5,6,0,1", "0 9 * * 1-7/2": "0 9 * * 1,3,5,0",
		"0 9 * * 1-3,7": "0 9 * * 1-3,0", "0 9 * * Monday": "0 9 * * 1", "0\t9\t* * 1-5\n": "0 9 * * 1-5",
		"0  9 * * MON-FRI": "0  9 * * MON-FRI", "7 7 7 7 */2": "7 7 7 7 */2", "0 9 * * 5/2": "0 9 * * 5/2",
	} {
		require.Equal(t, want, cron.Canonical(text), text)
		require.Equal(t, want, cron.Canonical(want), "it is stable")
		_, err := robfig.ParseStandard(want)
		require.NoError(t, err, "released versions pass %q to this parser", want)
	}
	// With a day of the month, a list of all weekdays means each day. An asterisk would not.
	require.Equal(t, []string{"2026-12-02 09:00 +00"}, nexts(t, "0 9 15 * 1-7", "UTC", "2026-12-01T10:00:00Z", 1))
	require.Equal(t, []string{"2026-12-06 09:00 +00"}, nexts(t, "0 9 * * 7", "utc", "2026-12-01T10:00:00Z", 1))
}

func TestZone_InAnyCase(t *testing.T) {
	t.Parallel()
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	require.NoError(t, err)
	all, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib", "time", "zoneinfo.zip"))
	require.NoError(t, err)
	defer func() { require.NoError(t, all.Close()) }()
	require.Greater(t, len(all.File), 500)
	for _, f := range all.File {
		for _, text := range []string{f.Name, strings.ToLower(f.Name), " " + strings.ReplaceAll(strings.ToUpper(f.Name), "_", " ")} {
			zone, err := cron.Zone(text)
			require.NoError(t, err, text)
			require.Equal(t, f.Name, zone.String())
		}
	}
}
