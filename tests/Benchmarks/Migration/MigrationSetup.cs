// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks.Migration;

/// <summary>The conditions of a <see cref="MigrationRound"/>.</summary>
/// <param name="Pods">The number of pods in etcd.</param>
/// <param name="Leases">The number of leases in etcd, each with one key.</param>
/// <param name="RoundTrip">The time that is added to each round trip between the agent and etcd.</param>
/// <param name="SteadyTime">How long the lag is measured.</param>
internal sealed record MigrationSetup(int Pods, int Leases, TimeSpan RoundTrip, TimeSpan SteadyTime);
