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
public sealed record Request(ImmutableArray<KeyCondition> If, ImmutableArray<KeyStep> Then, ImmutableArray<KeyStep> Else)
{
    /// <summary>
    /// Whether this read may return stale data, like a serializable read in etcd. Only <see cref="RevisionChecker"/> checks such reads,
    /// using the revision in the response.
    /// </summary>
    public bool IsSerializable { get; init; }

    /// <summary>The keys that the request may read or change, without duplicates.</summary>
    public IEnumerable<string> Keys =>
        If.Select(comparison => comparison.Key).Concat(Then.Select(step => step.Key)).Concat(Else.Select(step => step.Key)).Distinct();

    public static Request Get(string key) => Of(new KeyStep.Get(key));

    public static Request Put(string key, string value) => Of(new KeyStep.Put(key, value));

    public static Request Delete(string key) => Of(new KeyStep.Delete(key));

    /// <summary>
    /// Writes a key if it has the expected value, or if it does not exist and <paramref name="expected"/> is null. Otherwise,
    /// reads it.
    /// </summary>
    public static Request CompareAndSwap(string key, string? expected, string value) =>
        CompareAndSwap(expected is null ? new KeyCondition.Version(key, 0) : new KeyCondition.Value(key, expected), value);

    /// <summary>
    /// Writes a key if it has the expected mod revision, and reads it otherwise. A mod revision of 0 means that the key does not exist.
    /// </summary>
    public static Request CompareAndSwap(string key, long modRevision, string value) =>
        CompareAndSwap(new KeyCondition.ModRevision(key, modRevision), value);

    /// <summary>Returns the steps to execute for the given comparison result.</summary>
    public ImmutableArray<KeyStep> Branch(bool succeeded) => succeeded ? Then : Else;

    public override string ToString()
    {
        var then = string.Join(", ", Then);
        var text = If.IsEmpty && Else.IsEmpty ? then : $"if {string.Join(" and ", If)} then {then} else {string.Join(", ", Else)}";
        return IsSerializable ? text + " (serializable)" : text;
    }

    private static Request Of(KeyStep step) => new([], [step], []);

    private static Request CompareAndSwap(KeyCondition expected, string value) =>
        new([expected], [new KeyStep.Put(expected.Key, value)], [new KeyStep.Get(expected.Key)]);
}

/// <summary>A request step that accesses a single key.</summary>
public abstract record KeyStep(string Key)
{
    public sealed record Get(string Key) : KeyStep(Key)
    {
        public override string ToString() => $"get {Key}";
    }

    /// <summary>Writes a key. The checks are strongest if each put in a history has a unique value.</summary>
    public sealed record Put(string Key, string Value) : KeyStep(Key)
    {
        public override string ToString() => $"put {Key}={Value}";
    }

    public sealed record Delete(string Key) : KeyStep(Key)
    {
        public override string ToString() => $"delete {Key}";
    }
}

/// <summary>A comparison of one key, like etcd's <c>Compare</c> with <c>EQUAL</c>.</summary>
public abstract record KeyCondition(string Key)
{
    /// <summary>True if the key has the expected value.</summary>
    public sealed record Value(string Key, string Expected) : KeyCondition(Key)
    {
        public override string ToString() => $"{Key}={Expected}";
    }

    /// <summary>True if the key has the expected mod revision. 0 means that the key does not exist.</summary>
    public sealed record ModRevision(string Key, long Expected) : KeyCondition(Key)
    {
        public override string ToString() => $"mod({Key})={Expected}";
    }

    /// <summary>True if the key has the expected version. 0 means that the key does not exist.</summary>
    public sealed record Version(string Key, long Expected) : KeyCondition(Key)
    {
        public override string ToString() => $"version({Key})={Expected}";
    }
}
