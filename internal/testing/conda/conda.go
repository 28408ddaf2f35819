// Package conda finds programs from conda-forge in the user's cache, and installs them there. It imports only
// the standard library, so that `make test` can check for a program before it downloads anything.
package conda

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// EnvMongoVersion is the environment variable that selects a version of conda-forge's MongoDB, such as 6.0,
// instead of any other server that tests would start.
const EnvMongoVersion = "TRIGGERD_TEST_MONGO_VERSION"

// EnvPostgresVersion is the environment variable that selects a version of conda-forge's PostgreSQL, such as 14,
// instead of the machine's own.
const EnvPostgresVersion = "TRIGGERD_TEST_POSTGRES_VERSION"

// ErrNoInstaller means that a program is missing, and nothing can install it.
var ErrNoInstaller = errors.New("there is no micromamba, mamba or conda to install it")

// Program is a program that is present, or that can be installed.
type Program struct {
	Path string
	// Missing is set if Install has to create Path.
	Missing bool

	dir       string   // of the environment
	installer []string // the command that creates the environment
}

// unfinished returns the path of a file that exists from the start of an installation until its success.
func unfinished(dir string) string { return dir + ".unfinished" }

func exists(path string) bool {
	_, err := os.Stat(path) //nolint:gosec // the tester chooses the version in the path
	return err == nil
}

// Mongod returns the mongod in the PATH, or else conda-forge's.
func Mongod() (Program, error) {
	if version := os.Getenv(EnvMongoVersion); version != "" {
		return find("mongod", "mongodb-"+version, "mongodb="+version)
	}
	if path, err := exec.LookPath("mongod"); err == nil {
		return Program{Path: path}, nil
	}
	return find("mongod", "mongodb-8", "mongodb>=8")
}

// Node returns the Node.js in the PATH if that is recent enough and has npm, or else conda-forge's.
func Node(ctx context.Context) (Program, error) {
	const oldest = 26
	version, _ := exec.CommandContext(ctx, "node", "--version").Output()
	var major int
	_, _ = fmt.Sscanf(string(version), "v%d.", &major) // 0 without Node.js
	if _, err := exec.LookPath("npm"); err == nil && major >= oldest {
		path, err := exec.LookPath("node")
		return Program{Path: path}, err
	}
	return find("node", "nodejs-26", "nodejs=26")
}

// Postgres returns the machine's PostgreSQL server if that is recent enough, or else conda-forge's. The server's
// directory also has initdb and the clients.
func Postgres(ctx context.Context) (Program, error) {
	const oldest = 14
	if version := os.Getenv(EnvPostgresVersion); version != "" {
		return findForAnyUser("postgres", "postgresql-"+version, "postgresql="+version)
	}
	inPath, _ := exec.LookPath("postgres")                             // "" without one
	ofDebian, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres") // the pattern is valid
	for _, candidate := range append([]string{inPath}, ofDebian...) {
		path, err := filepath.EvalSymlinks(candidate)
		if err != nil || !exists(filepath.Join(filepath.Dir(path), "initdb")) {
			continue
		}
		version, _ := exec.CommandContext(ctx, path, "--version").Output() //nolint:gosec // the machine's own program
		var major int
		_, _ = fmt.Sscanf(string(version), "postgres (PostgreSQL) %d", &major) // 0 if it doesn't run
		if major >= oldest {
			return Program{Path: path}, nil
		}
	}
	return findForAnyUser("postgres", "postgresql", "postgresql>=14")
}

// findForAnyUser is find for a program that refuses to run as root. Other users can't enter root's own cache.
func findForAnyUser(command, name, spec string) (Program, error) {
	if os.Getuid() == 0 {
		return findIn("/var/cache", command, name, spec)
	}
	return find(command, name, spec)
}

// find returns a command of the environment with the given name, which has the package that spec selects.
func find(command, name, spec string) (Program, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return Program{}, fmt.Errorf("find %s: %w", command, err)
	}
	return findIn(cache, command, name, spec)
}

func findIn(cache, command, name, spec string) (Program, error) {
	dir := filepath.Join(cache, "triggerd-"+name)
	path := filepath.Join(dir, "bin", command)
	if exists(path) && !exists(unfinished(dir)) {
		return Program{Path: path}, nil
	}
	for _, conda := range []string{"micromamba", "mamba", "conda"} {
		if _, err := exec.LookPath(conda); err == nil {
			installer := []string{conda, "create", "--yes", "--prefix", dir, "--override-channels", "--channel", "conda-forge", spec}
			return Program{Path: path, Missing: true, dir: dir, installer: installer}, nil
		}
	}
	return Program{}, fmt.Errorf("%s is missing, and %w", command, ErrNoInstaller)
}

// Install installs the program unless it is present.
func (p Program) Install(ctx context.Context) error {
	if !p.Missing {
		return nil
	}
	err := errors.Join(os.MkdirAll(filepath.Dir(p.dir), 0o700), os.WriteFile(unfinished(p.dir), nil, 0o600), os.RemoveAll(p.dir))
	if err != nil {
		return fmt.Errorf("install %s: %w", p.Path, err)
	}
	out, err := exec.CommandContext(ctx, p.installer[0], p.installer[1:]...).CombinedOutput() //nolint:gosec // built by find
	if err != nil {
		return fmt.Errorf("install %s with %s: %w\n%s", p.Path, p.installer[0], err, out)
	}
	return os.Remove(unfinished(p.dir))
}
