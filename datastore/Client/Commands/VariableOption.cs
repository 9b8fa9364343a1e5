// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;

namespace Raft.Client.Commands;

/// <summary>A flag, also of the subcommands, that an environment variable can replace.</summary>
public sealed class VariableOption : Option<string>
{
    /// <param name="name">Without its dashes.</param>
    public VariableOption(string name, string variablePrefix, string description)
        : base($"--{name}")
    {
        Variable = variablePrefix + name.ToUpperInvariant().Replace('-', '_');
        Description = $"{description} Variable: {Variable}.";
        Recursive = true;
    }

    public string Variable { get; }
}
