package sandbox

import (
	"os"
	"path/filepath"
	"slices"
)

// Google's login is a file that a variable names. Only a command that gets the variable sees the file.
const (
	keyFileVariable = "GOOGLE_APPLICATION_CREDENTIALS"
	keyFileInside   = "/run/triggerd/google-credentials.json"
	keyFileEntry    = keyFileVariable + "=" + keyFileInside
)

// passKeyFile offers the file if the values of --sandbox-env, or the agent's needs, have the variable's exact name.
func (s *Sandbox) passKeyFile(passed []string) {
	path, _ := filepath.Abs(os.Getenv(keyFileVariable))
	info, err := os.Stat(path) //nolint:gosec // the operator's own variable
	if err != nil || !info.Mode().IsRegular() || !slices.Contains(passed, keyFileVariable) {
		return
	}
	if i := slices.Index(s.env, keyFileVariable+"="+os.Getenv(keyFileVariable)); i >= 0 {
		s.env[i] = keyFileEntry
		s.keyFile = path
	}
}

func (s *Sandbox) keyFileMounts() []Mount {
	if s.keyFile == "" || !slices.Contains(s.env, keyFileEntry) {
		return nil
	}
	return []Mount{{Path: keyFileInside, Source: s.keyFile}}
}
