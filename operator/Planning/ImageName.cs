// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>Joins and splits image names, in which the version is a tag, a digest or both.</summary>
internal static class ImageName
{
    public static string Of(RaftClusterSpec spec) =>
        spec.Version.TrimStart('@') is var version && version.StartsWith("sha256:", StringComparison.Ordinal)
            ? $"{spec.Image}@{version}"
            : $"{spec.Image}:{version}";

    /// <summary>Returns null if the image has no version. A colon before the last slash belongs to the registry's port.</summary>
    public static string? VersionOf(string? image) =>
        image?.IndexOfAny([':', '@'], image.LastIndexOf('/') + 1) is >= 0 and var separator ? image[(separator + 1)..] : null;
}
