package job

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/triggerd/triggerd/internal/runner/sandbox"
)

// Clean calls use with a copy of the job whose sandbox, if it has one, shares nothing with the agent's but Mounts.
func (j *Job) Clean(p sandbox.CleanParams, use func(*Job) error) error {
	if j.Box == nil {
		return use(j)
	}
	confined, caches, err := j.Sandbox.Clean(p)
	if err != nil {
		return err
	}
	clean := *j
	clean.Sandbox = confined
	clean.Mounts = append(slices.Clip(j.Mounts), caches)
	clean.ChangeDir = ""
	clean.private = filepath.Join(j.private, "clean") // the job's own has the sockets that lead to the model
	defer func() { _ = os.RemoveAll(clean.private) }()
	if err := errors.Join(os.Mkdir(clean.private, 0o700), clean.fillPrivate()); err != nil {
		return fmt.Errorf("prepare the sandbox of the check: %w", err)
	}
	if err := clean.openBox(); err != nil {
		return err
	}
	defer clean.Box.Close()
	defer j.Box.AdoptRefusals(clean.Box)
	return use(&clean)
}
