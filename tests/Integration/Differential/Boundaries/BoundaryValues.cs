// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;

namespace Raft.Differential.Tests.Boundaries;

/// <summary>Varies one field of a request at a time. The fields come from the descriptor, so a new field is covered as well.</summary>
internal static class BoundaryValues
{
    private const int KeyBytesMax = 8 * 1024;
    private const int NameLengthMax = 1024;
    private const int UrlLengthMax = 512;
    private const int BcryptBytesMax = 72;

    /// <summary>Returns a copy of the message for each boundary value of each field, including the fields of nested messages.</summary>
    public static IEnumerable<IMessage> Vary(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            yield return With(field.Accessor.Clear);
            var current = field.Accessor.GetValue(message);
            if (current is not IList list)
            {
                foreach (var value in Of(field, current)) yield return With(copy => field.Accessor.SetValue(copy, value));
                continue;
            }

            yield return With(copy => ((IList)field.Accessor.GetValue(copy)).Add(list[0]));
            foreach (var (index, element) in list.Cast<object>().Index())
            {
                foreach (var value in Of(field, element)) yield return With(copy => ((IList)field.Accessor.GetValue(copy))[index] = value);
            }
        }

        IMessage With(Action<IMessage> change)
        {
            var copy = MessageFields.Copy(message);
            change(copy);
            return copy;
        }
    }

    private static IEnumerable<object> Of(FieldDescriptor field, object? current) => current switch
    {
        null => [field.MessageType.Parser.ParseFrom(ByteString.Empty)],
        IMessage nested => Vary(nested),
        bool => [true],
        long => [long.MinValue, -1L, 1L, int.MaxValue + 1L, uint.MaxValue + 1L, long.MaxValue, .. RevisionsFor(field)],
        ulong => [1UL, 1UL << 63, ulong.MaxValue],
        ByteString => [.. new[] { "\0", "\0\0", "a", "ÿ", new string('ÿ', BytesMaxOf(field)) }.Select(KvRequests.Bytes)],
        string => [" ", "\0", "é😀", .. new[] { BcryptBytesMax, BcryptBytesMax + 1, LengthMaxOf(field) }.Select(n => new string('n', n))],
        Enum => Enumerable.Range(-1, field.EnumType.Values.Count + 2).Select(number => Enum.ToObject(current.GetType(), number)),
        _ => throw new NotSupportedException($"{field.FullName} has no boundary values"),
    };

    private static int LengthMaxOf(FieldDescriptor field) => field.Name == "peerURLs" ? UrlLengthMax : NameLengthMax;

    /// <summary>The key of a lock or election consists of its name, a slash and up to 16 digits.</summary>
    private static int BytesMaxOf(FieldDescriptor field) => field.Name == "name" ? KeyBytesMax - 17 : KeyBytesMax;

    /// <summary>The revisions around the compacted and the current revision (see <see cref="BoundaryRequests.Surround"/>).</summary>
    private static IEnumerable<object> RevisionsFor(FieldDescriptor field) => field.Name.Contains("rev", StringComparison.Ordinal)
        ? Enumerable.Range(-3, 5).Select(offset => (object)Placeholders.Revision(offset))
        : [];
}
