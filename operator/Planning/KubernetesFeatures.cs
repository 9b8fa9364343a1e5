// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

/// <summary>API features that only some of the supported Kubernetes versions provide.</summary>
/// <param name="PolicyV1">Whether the API server supports <c>policy/v1</c>. Kubernetes before 1.21 supports only <c>v1beta1</c>.</param>
/// <param name="UnhealthyPodEvictionPolicy">Whether PodDisruptionBudgets have this field (Kubernetes 1.27 and later).</param>
internal sealed record KubernetesFeatures(bool PolicyV1 = true, bool UnhealthyPodEvictionPolicy = true);
