// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Raft.Consensus;
using Raft.Consensus.State;
using Raft.World;

namespace Raft.Simulation.Exhaustive;

/// <summary>Copies and hashes objects by reflection, so that the core needs no code for either, and no new field is overlooked.</summary>
internal static class ObjectGraph
{
    private static readonly ConcurrentDictionary<Type, Layout> Layouts = new();

    /// <summary>Returns a deep copy that runs in the given host. Records, and objects that structs refer to, count as immutable.</summary>
    public static T Copy<T>(T original, IMemberHost? host = null)
        where T : class => (T)Copy(original, host, new(ReferenceEqualityComparer.Instance))!;

    /// <summary>Hashes the contents. The order within sets and dictionaries does not count.</summary>
    public static ulong Hash(object? value)
    {
        switch (value)
        {
            case null or Delegate or ConsensusOptions: return 1;
            case ulong number: return number;
            case string text: return Hash(text.ToCharArray());
            case ReadOnlyMemory<byte> bytes: return Hash(bytes.ToArray());
            case IConvertible number: return unchecked((ulong)number.ToInt64(CultureInfo.InvariantCulture));
            default: break;
        }

        var (hash, layout) = (2UL, LayoutOf(value));
        if (value is IEnumerable items)
        {
            foreach (var item in items)
                hash = layout.IsUnordered ? hash + Mix(0, Hash(item)) : Mix(hash, Hash(item));
            return hash;
        }

        foreach (var field in layout.Hashed)
            hash = Mix(hash, Hash(field.GetValue(value)));
        return hash;
    }

    /// <summary>Combines two hashes with the finalizer of SplitMix64.</summary>
    public static ulong Mix(ulong hash, ulong value)
    {
        hash = ((hash + 1) * 0x9E3779B97F4A7C15) ^ value;
        hash = (hash ^ (hash >> 30)) * 0xBF58476D1CE4E5B9;
        hash = (hash ^ (hash >> 27)) * 0x94D049BB133111EB;
        return hash ^ (hash >> 31);
    }

    private static object? Copy(object? original, IMemberHost? host, Dictionary<object, object> copies)
    {
        if (original is IMemberHost)
            return host;
        if (original is null or string or Delegate or Array { Length: 0 } || LayoutOf(original) is not { IsRecord: false } layout)
            return original;
        if (copies.TryGetValue(original, out var copy))
            return copy;
        copies[original] = copy = CopyFields(original);
        foreach (var field in layout.References)
            field.SetValue(copy, Copy(field.GetValue(original), host, copies));
        if (copy is object?[] items)
        {
            for (var i = 0; i < items.Length; i++)
                items[i] = Copy(items[i], host, copies);
        }

        return copy;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = nameof(MemberwiseClone))]
    private static extern object CopyFields(object original);

    private static Layout LayoutOf(object value) => Layouts.GetOrAdd(value.GetType(), static type =>
    {
        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);

        // The random timeout has no effect, because the search lets any timer expire at any moment.
        return new(
            Array.FindAll(fields, static field => field.Name != $"<{nameof(RaftState.ElectionTimeout)}>k__BackingField"),
            Array.FindAll(fields, static field => !field.FieldType.IsValueType),
            IsRecord: type.GetMethod("<Clone>$") is not null,
            IsUnordered: type.IsAssignableTo(typeof(IDictionary)) || type.Name == typeof(HashSet<>).Name);
    });

    private sealed record Layout(FieldInfo[] Hashed, FieldInfo[] References, bool IsRecord, bool IsUnordered);
}
