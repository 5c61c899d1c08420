package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/google/uuid"
)

type object = map[string]any

// sbom returns the software bill of materials in CycloneDX 1.5.
func (b *build) sbom() ([]byte, error) {
	self := component{ecosystem: "golang", name: "github.com/quorumail/quorumail", version: b.version, license: license}
	digest := sha256.Sum256(b.binary)
	application := self.cycloneDX("application")
	application["hashes"] = []object{{"alg": "SHA-256", "content": hex.EncodeToString(digest[:])}}

	var libraries []object
	var refs []string
	for _, c := range b.components {
		libraries = append(libraries, c.cycloneDX("library"))
		refs = append(refs, c.packageURL())
	}
	out, err := json.MarshalIndent(object{
		"bomFormat":    "CycloneDX",
		"specVersion":  "1.5",
		"version":      1,
		"serialNumber": uuid.NewSHA1(uuid.Nil, digest[:]).URN(), // a random one would not be reproducible
		"metadata":     object{"timestamp": b.time.Format(time.RFC3339), "component": application},
		"components":   libraries,
		"dependencies": []object{{"ref": self.packageURL(), "dependsOn": refs}},
	}, "", "  ")
	return append(out, '\n'), err
}

func (c component) cycloneDX(kind string) object {
	return object{
		"type": kind, "name": c.name, "version": c.version,
		"bom-ref": c.packageURL(), "purl": c.packageURL(),
		"licenses": []object{{"expression": c.license}},
	}
}
