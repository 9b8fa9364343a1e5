// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Refers to an object in the same namespace.</summary>
public sealed record LocalReference
{
    public const string NamePattern = "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";

    [Description("Name of the object, which must be in the same namespace.")]
    [Required]
    [Length(maxLength: 253)]
    [Pattern(NamePattern)]
    public string Name { get; set; } = string.Empty;
}

/// <summary>Refers to one value of a Secret in the same namespace.</summary>
public sealed record SecretKeyReference
{
    [Description("Name of the Secret.")]
    [Required]
    [Length(maxLength: 253)]
    [Pattern(LocalReference.NamePattern)]
    public string Name { get; set; } = string.Empty;

    [Description("Key within the Secret.")]
    [Required]
    [Length(maxLength: 253)]
    [Pattern("^[-._a-zA-Z0-9]+$")]
    public string Key { get; set; } = string.Empty;
}
