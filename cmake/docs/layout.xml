<!-- The sidebar, and pages that describe a type or a topic before they list its members. -->
<doxygenlayout version="1.0">
  <navindex>
    <tab type="mainpage" title="Overview"/>
    <tab type="pages" title="Contents" intro="The guide and the reference."/>
    <tab type="modules" title="C++ API" intro="The public interface, by topic."/>
    <tab type="usergroup" title="Index">
      <tab type="classlist" title="Types"/>
      <tab type="namespacelist" title="Namespaces"/>
      <tab type="examples" title="Example sources"/>
    </tab>
  </navindex>
  <class>
    <includes/>
    <inheritancegraph/>
    <detaileddescription title="Description"/>
    <memberdecl>
      <nestedclasses title="Types"/>
      <publictypes title="Type aliases and enumerations"/>
      <publicmethods title="Functions"/>
      <publicstaticmethods title="Static functions"/>
      <publicattributes title="Data members"/>
      <publicstaticattributes title="Constants"/>
      <friends/>
    </memberdecl>
    <memberdef>
      <typedefs/>
      <enums/>
      <constructors/>
      <functions/>
      <related/>
      <variables/>
    </memberdef>
    <allmemberslink/>
  </class>
  <group>
    <detaileddescription title="Description"/>
    <memberdecl>
      <classes title="Types"/>
      <concepts/>
      <typedefs/>
      <enums/>
      <functions/>
      <variables/>
    </memberdecl>
    <memberdef>
      <functions/>
      <enums/>
      <typedefs/>
      <variables/>
    </memberdef>
  </group>
</doxygenlayout>
