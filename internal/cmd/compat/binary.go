package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// inspect builds the tree at root and returns its facts. Names that only work as aliases cannot be
// listed, so the binary is also asked for each fact of the release.
func inspect(root string, released facts) (facts, error) {
	scratch, err := os.MkdirTemp("", "compat")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	bin, err := build(root, scratch)
	if err != nil {
		return nil, err
	}
	question, _ := json.Marshal(released)
	answer, err := output(scratch, question, bin, "compat-probe")
	if err != nil {
		return nil, err
	}
	found := facts{}
	if err := json.Unmarshal(answer, &found); err != nil {
		return nil, err
	}
	description, err := runNode(bin, scratch)
	if err != nil {
		return nil, err
	}
	api, err := openAPIFacts(description)
	if err != nil {
		return nil, err
	}
	metrics, err := metricFacts(root, filepath.Join(scratch, "metrics"))
	maps.Copy(found, api)
	maps.Copy(found, metrics)
	return found, err
}

// build compiles the binary with the probes.
func build(root, scratch string) (bin string, err error) {
	const server, register = "ops/metrics/server.go", "registry.Register("
	source, err := os.ReadFile(filepath.Join(root, server))
	if err != nil || !bytes.Contains(source, []byte(register)) {
		return "", errors.Join(err, fmt.Errorf("%s no longer calls %s): adapt internal/cmd/compat", server, register))
	}
	files := map[string][]byte{server: bytes.ReplaceAll(source, []byte(register), []byte("probeRegister(registry, "))}
	files["ops/metrics/probe.go"], _ = sources.ReadFile("testdata/metrics.go")
	files["cmd/quorumail/probe.go"], _ = sources.ReadFile("testdata/commands.go")
	replace := map[string]string{}
	for name, content := range files {
		replace[name] = filepath.Join(scratch, fmt.Sprintf("overlay%d.go", len(replace)))
		if err := os.WriteFile(replace[name], content, 0o600); err != nil {
			return "", err
		}
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	bin, overlayFile := filepath.Join(scratch, "quorumail"), filepath.Join(scratch, "overlay.json")
	if err := os.WriteFile(overlayFile, overlay, 0o600); err != nil {
		return "", err
	}
	_, err = output(root, nil, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-overlay", overlayFile, "-o", bin, "./cmd/quorumail")
	return bin, err
}

// runNode starts a node on loopback, which records its metrics, and returns its OpenAPI description.
func runNode(bin, scratch string) ([]byte, error) {
	dev := exec.Command(bin, "dev", "--nodes", "1", "--json", "--dir", filepath.Join(scratch, "dev"))
	var log bytes.Buffer
	dev.Env, dev.Stderr = append(os.Environ(), "COMPAT_METRICS="+filepath.Join(scratch, "metrics")), &log
	stdout, err := dev.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := dev.Start(); err != nil {
		return nil, err
	}
	var cluster struct{ Config string }
	var description []byte
	if err = json.NewDecoder(stdout).Decode(&cluster); err == nil {
		description, err = output(scratch, nil, bin, "openapi", "--config", cluster.Config)
	}
	_ = dev.Process.Signal(syscall.SIGTERM)
	_ = dev.Wait() // it is stopped by a signal
	if err != nil {
		return nil, fmt.Errorf("run a node: %w\n%s", err, &log)
	}
	return description, nil
}
