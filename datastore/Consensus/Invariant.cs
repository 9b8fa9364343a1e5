// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Raft.Consensus;

/// <summary>
/// Checks invariants, even in release builds. A violation means that this member's state is corrupt, so the member must stop before it
/// affects its peers. Do not use this class for expected failures, such as I/O errors.
/// </summary>
public static class Invariant
{
    /// <summary>Throws an exception if an invariant does not hold. The message is formatted only in that case.</summary>
    /// <exception cref="InvariantViolationException"><paramref name="holds"/> is false.</exception>
    public static void Holds(
        [DoesNotReturnIf(false)] bool holds,
        [InterpolatedStringHandlerArgument(nameof(holds))] ref InvariantMessage message)
    {
        if (!holds)
            throw new InvariantViolationException(message.ToString());
    }

    /// <inheritdoc cref="Holds(bool, ref InvariantMessage)"/>
    public static void Holds([DoesNotReturnIf(false)] bool holds, string message)
    {
        if (!holds)
            throw new InvariantViolationException(message);
    }

    /// <summary>An interpolated string that is only formatted if the invariant does not hold.</summary>
    [InterpolatedStringHandler]
    public ref struct InvariantMessage
    {
        private DefaultInterpolatedStringHandler _text;

        /// <summary>Called by compiler-generated code.</summary>
        public InvariantMessage(int literalLength, int formattedCount, bool holds, out bool isNeeded)
        {
            isNeeded = !holds;
            _text = holds ? default : new DefaultInterpolatedStringHandler(literalLength, formattedCount);
        }

        /// <summary>Called by compiler-generated code.</summary>
        public void AppendLiteral(string text) => _text.AppendLiteral(text);

        /// <summary>Called by compiler-generated code.</summary>
        public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

        public override string ToString() => _text.ToStringAndClear();
    }
}

/// <summary>Thrown when an invariant is violated, which indicates a bug or corrupt durable state.</summary>
public class InvariantViolationException : Exception
{
    public InvariantViolationException()
    {
    }

    public InvariantViolationException(string message)
        : base(message)
    {
    }

    public InvariantViolationException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
