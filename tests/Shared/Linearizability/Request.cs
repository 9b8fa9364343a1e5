// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Linearizability;

/// <summary>
/// A client request in the form of an etcd transaction. If all comparisons are true, all steps of <see cref="Then"/> take effect
/// atomically; otherwise, the steps of <see cref="Else"/> do. A single get, put or delete is a transaction without comparisons.
/// </summary>
/// <param name="If">The comparisons.</param>
/// <param name="Then">The steps to execute if all comparisons are true.</param>
/// <param name="Else">The steps to execute if any comparison is false.</param>
public sealed record Request(ImmutableArray<Comparison> If, ImmutableArray<Step> Then, ImmutableArray<Step> Else)
{
    /// <summary>
    /// Whether this read may return stale data, like a serializable read in etcd. Only <see cref="RevisionChecker"/> checks it,
    /// against the revision in its response.
    /// </summary>
    public bool IsSerializable { get; init; }

    /// <summary>The keys that the request may read or change, without duplicates.</summary>
    public IEnumerable<string> Keys =>
        If.Select(comparison => comparison.Key).Concat(Then.Select(step => step.Key)).Concat(Else.Select(step => step.Key)).Distinct();

    public static Request Get(string key) => Of(new Step.Get(key));

    public static Request Put(string key, string value) => Of(new Step.Put(key, value));

    public static Request Delete(string key) => Of(new Step.Delete(key));

    /// <summary>
    /// Writes a key if it has the expected value, or if it does not exist and <paramref name="expected"/> is null. Otherwise,
    /// reads it.
    /// </summary>
    public static Request CompareAndSwap(string key, string? expected, string value) =>
        CompareAndSwap(expected is null ? new Comparison.Version(key, 0) : new Comparison.Value(key, expected), value);

    /// <summary>
    /// Writes a key if it has the expected mod revision, and reads it otherwise. A mod revision of 0 means that the key does not exist.
    /// </summary>
    public static Request CompareAndSwap(string key, long modRevision, string value) =>
        CompareAndSwap(new Comparison.ModRevision(key, modRevision), value);

    /// <summary>Returns the steps to execute for the given comparison result.</summary>
    public ImmutableArray<Step> Branch(bool succeeded) => succeeded ? Then : Else;

    public override string ToString()
    {
        var then = string.Join(", ", Then);
        var text = If.IsEmpty && Else.IsEmpty ? then : $"if {string.Join(" and ", If)} then {then} else {string.Join(", ", Else)}";
        return IsSerializable ? text + " (serializable)" : text;
    }

    private static Request Of(Step step) => new([], [step], []);

    private static Request CompareAndSwap(Comparison expected, string value) =>
        new([expected], [new Step.Put(expected.Key, value)], [new Step.Get(expected.Key)]);
}

/// <summary>A request step that accesses a single key.</summary>
public abstract record Step(string Key)
{
    public sealed record Get(string Key) : Step(Key)
    {
        public override string ToString() => $"get {Key}";
    }

    /// <summary>Writes a key. The checks are strongest if each put in a history has a unique value.</summary>
    public sealed record Put(string Key, string Value) : Step(Key)
    {
        public override string ToString() => $"put {Key}={Value}";
    }

    public sealed record Delete(string Key) : Step(Key)
    {
        public override string ToString() => $"delete {Key}";
    }
}

/// <summary>A comparison of one key, like etcd's <c>Compare</c> with <c>EQUAL</c>.</summary>
public abstract record Comparison(string Key)
{
    /// <summary>True if the key has this value.</summary>
    public sealed record Value(string Key, string Expected) : Comparison(Key)
    {
        public override string ToString() => $"{Key}={Expected}";
    }

    /// <summary>True if the key has this mod revision. 0 means that the key does not exist.</summary>
    public sealed record ModRevision(string Key, long Expected) : Comparison(Key)
    {
        public override string ToString() => $"mod({Key})={Expected}";
    }

    /// <summary>True if the key has this version. 0 means that the key does not exist.</summary>
    public sealed record Version(string Key, long Expected) : Comparison(Key)
    {
        public override string ToString() => $"version({Key})={Expected}";
    }
}
