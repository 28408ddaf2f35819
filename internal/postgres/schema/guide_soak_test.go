//go:build soak

package schema_test

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

func TestSoakTheGuidesActorInRails(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	script := `require "active_record"
		ActiveRecord::Base.establish_connection(ARGV[0])
		class Task < ActiveRecord::Base; self.table_name = "task"; end
		` + manual.Example(t, guide, "def acting_as(user)\n  ActiveRecord") + `
		ActiveRecord::Base.cache do
		  %w[One Two].each { |title| acting_as(Struct.new(:id).new(7)) { Task.first.update!(title: title) } }
		end`
	out, err := exec.CommandContext(t.Context(), "/usr/bin/ruby", "-e", script, r.db.URL(testpg.App)).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, []content{{Actor: "7", Title: "One"}, {Actor: "7", Title: "Two"}}, r.changes())
}
