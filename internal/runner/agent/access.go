package agent

import "github.com/triggerd/triggerd/internal/runner/sandbox"

// ModelAccess returns how the agent of a value of --agent reaches its model. An unknown agent or a script may use
// the model of any known one.
func ModelAccess(name string, sandboxEnv []string) (access sandbox.ModelAccess) {
	if _, hosts, env := Needs(name, sandboxEnv...); len(hosts) > 0 {
		return sandbox.ModelAccess{Hosts: hosts, Env: env}
	}
	for _, known := range Names {
		_, hosts, env := Needs(known, sandboxEnv...)
		access.Hosts = append(access.Hosts, hosts...)
		access.Env = append(access.Env, env...)
	}
	return access
}
