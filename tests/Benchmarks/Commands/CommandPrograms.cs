// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Commands;

/// <summary>The paths of the timed programs, and of the files for an API server. The plugin finds kubectl in PATH.</summary>
/// <param name="ApiServer">kube-apiserver.</param>
/// <param name="Crds">The folder with the custom resource definitions.</param>
internal sealed record CommandPrograms(string Etcdctl, string Etcdutl, string Agent, string Plugin, string ApiServer, string Crds);
