// SPDX-License-Identifier: Apache-2.0

using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Raft.Differential.Tests.Comparison;

/// <summary>Visits all populated fields of a message, including those of nested messages.</summary>
internal static class MessageFields
{
    /// <summary>Replaces the values of fields.</summary>
    /// <param name="message">The message to change.</param>
    /// <param name="rewrite">Returns the new value for a field and one of its values.</param>
    public static void Rewrite(IMessage message, Func<FieldDescriptor, object, object> rewrite)
    {
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
        {
            if (field.HasPresence && !field.Accessor.HasValue(message)) continue;
            var value = field.Accessor.GetValue(message);
            if (field.IsRepeated)
            {
                var list = (IList)value;
                for (var i = 0; i < list.Count; i++)
                {
                    if (list[i] is IMessage element) Rewrite(element, rewrite);
                    else if (rewrite(field, list[i]!) is var changed && !changed.Equals(list[i])) list[i] = changed;
                }
            }
            else if (value is IMessage nested)
            {
                Rewrite(nested, rewrite);
            }
            else if (rewrite(field, value) is var changed && !changed.Equals(value))
            {
                field.Accessor.SetValue(message, changed);
            }
        }
    }

    /// <summary>Returns a deep copy.</summary>
    public static IMessage Copy(IMessage message) => message.Descriptor.Parser.ParseFrom(message.ToByteString());
}
